/** Says in words why a peer could not join, for the user of the peer that it tried to join. */
import type { TurnedAway } from '../../ports/network.ts'
import { flag } from '../../util/advice.ts'

const NEEDS_RELEASE = 'its release of Grapevine cannot train this run; install the same release on both machines'
const OTHER_LOOP = "its training loop has another task, model or essential setting than the run's; give it the run's script"

/** The words for a code that the joiner has reported. The joiner's own error message has the details. */
export function reportedReason(code: string): string {
  switch (code) {
    case 'environment_files':
      return "its environment's files or version differ from the run's; send it the run's files"
    case 'environment_differs':
      return "its environment behaves differently from the run's; its own error message has the details"
    case 'folder_not_copied':
      return 'it lacks a folder that was too large to be copied'
    case 'environment_missing':
      return `it lacks the run's environment; send it the files, which it must name with ${flag('env')}`
    case 'environment':
      return "its environment does not work, or has other arguments or spaces than the run's; its own error message has the details"
    case 'python':
      return "its user has not allowed the run's Python code; send it the whole join command"
    case 'network':
      return `it cannot build the run's network; if the run has a ${flag('network')} module, send it that file`
    case 'memory':
      return `the run needs more memory than it has, or than its ${flag('max-memory')} allows`
    case 'trust':
      return 'this run admits no guests; send it the invite token that grapevine invite prints'
    case 'run':
      return 'its invite token is for another run; send it the one that grapevine invite prints'
    case 'settings':
      return 'it came to the rendezvous with other settings; start every process with the same command'
    case 'program':
      return 'only one of the two peers has a custom training loop'
    case 'task':
    case 'parameters':
    case 'normalisers':
    case 'essential':
      return OTHER_LOOP
    case 'protocol_version':
    case 'algorithm':
    case 'averaging':
    case 'experience':
    case 'search':
    case 'wrappers':
    case 'build':
      return NEEDS_RELEASE
    case 'tab':
      return 'a browser tab cannot train this run; it must use grapevine join'
    case 'relayed':
      return `it reaches this peer only through a relay; forward a port, and name it with ${flag('announce')}`
    case 'no_donor':
      return 'it could not download the weights; it should try again'
    default:
      return `it stopped with the error "${code}"; its own error message has the details`
  }
}

/** The words for what this peer has seen itself. */
export function observedReason(code: ObservedCode, id: string): string {
  switch (code) {
    case 'not_allowed':
      return `it is not on the allow-list; to admit it, add ${id} to the file of ${flag('allow')} and restart this peer`
    case 'protocol_version':
      return NEEDS_RELEASE
    case 'same_identity':
      return `a second process has its identity, so it runs on a copy of that peer's data folder; each needs its own ${flag('data-dir')}`
    case 'unexplained':
      return "it read the run's settings and disconnected without a reason. It was stopped, lost its connection, or is in another run; its own output says which"
  }
}

export type ObservedCode = TurnedAway | 'unexplained'
