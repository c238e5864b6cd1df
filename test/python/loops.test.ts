/** Loops in Python as peers, each with a daemon of its own. */
import { test } from 'node:test'
import { runPython, withoutNumpy } from './support.ts'

const skip = withoutNumpy()

test('tensors are shared, joined and loaded by their names, and tied ones move once', { skip }, () => runPython('test_parameters'))

test('an optimiser takes part by itself, and a cell of a notebook works twice', { skip }, () => runPython('test_loop'))

test('with the sockets, files and paths of Windows loops mix and leave nothing behind', { skip }, () => runPython('test_windows'))

test('statistics that peers share are those of all samples, each counted once', { skip }, () => runPython('test_moments'))

test('loops that are started together with one rendezvous make one run', { skip }, () => runPython('test_rendezvous'))

test('loops that mark their iterations average, and wait for nobody', { skip }, () => runPython('test_iterations'))
