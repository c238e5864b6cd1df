#!/bin/bash
# Runs slurm.sbatch under a real SLURM and lets both of its nodes fail. Exits with 0 if the requeued job continues the run.
#
#   apt-get install --no-install-recommends slurm-wlm munge iproute2
#   bash scripts/deploy/try-slurm.sh [FLAGS OF grapevine start]
#
# Needs root and Node in the PATH, and takes 7 minutes, most of them for the locks of the failed nodes. The controller and four nodes run in
# namespaces without a way to this machine's network, and end with the script. After a failure their logs are kept.
set -euo pipefail
script=$(realpath "$0")
deploy=$(dirname "$script")

# The first process of a node, which looks like another machine: its own name, address, process ids and boot id.
be_node() {
  hostname "$1"
  cat /proc/sys/kernel/random/uuid > "$1.boot"
  mount --bind "$1.boot" /proc/sys/kernel/random/boot_id
  slurmd -D -N "$1" &
  wait
}

start_node() {
  local name=node$1
  ip netns add "$name"
  ip link add "$name" type veth peer name eth0 netns "$name"
  ip link set "$name" master cluster up
  ip -n "$name" address add "10.77.0.$1/24" dev eth0
  ip -n "$name" link set eth0 up
  ip -n "$name" link set lo up
  nsenter --net="/run/netns/$name" unshare --uts --pid --mount-proc --kill-child bash "$script" --be-node "$name" > "$name.log" 2>&1 &
  echo $! > "$name.pid"
  disown
}

start_cluster() {
  hostname head
  mount -t tmpfs tmpfs /run
  # SLURM must not touch this machine's cgroups.
  mount -t tmpfs tmpfs /sys/fs/cgroup
  printf '%s\n' '127.0.0.1 localhost' '10.77.0.254 head' > hosts
  for n in 1 2 3 4; do echo "10.77.0.$n node$n" >> hosts; done
  mount --bind hosts /etc/hosts
  ip link set lo up
  ip link add cluster address 02:00:00:00:00:01 type bridge
  ip address add 10.77.0.254/24 dev cluster
  ip link set cluster up

  mkdir /run/munge
  mungekey --create --keyfile "$PWD/munge.key"
  munged --key-file "$PWD/munge.key" --log-file "$PWD/munge.log" --seed-file "$PWD/munge.seed"
  export SLURM_CONF=$PWD/slurm.conf
  echo CgroupPlugin=cgroup/v1 > cgroup.conf
  cat > slurm.conf << END
ClusterName=trial
SlurmctldHost=head
StateSaveLocation=$PWD/state
SlurmdSpoolDir=$PWD/spool-%n
SlurmdPidFile=/run/slurmd-%n.pid
SlurmdParameters=config_overrides
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
MailProg=/bin/true
NodeName=node[1-4] CPUs=8
PartitionName=all Nodes=ALL Default=YES
END
  slurmctld -D > head.log 2>&1 &
  for n in 1 2 3 4; do start_node $n; done
}

# As a power cut does.
fail_node() {
  kill -KILL "$(cat "$1.pid")"
  scontrol update NodeName="$1" State=DOWN Reason=trial
}

# expect SECONDS WHAT COMMAND...
expect() {
  local deadline=$((SECONDS + $1))
  until "${@:3}"; do
    if ((SECONDS >= deadline)); then
      echo "FAILED after $1 s: $2" >&2
      exit 1
    fi
    sleep 1
  done
  echo "$SECONDS s: $2"
}

printed() { [ -f slurm-1.out ] && (($(grep -cE "$2" slurm-1.out) >= $1)); }
job_has() { [[ $(scontrol show job 1) == *"$1"* ]]; }
are_idle() { [ "$(sinfo -h -t idle -o %D)" = 4 ]; }
has_checkpoints() { [ -n "$(find run-1/checkpoints -name '*.safetensors' -newer "$1")" ] && [ -n "$(find run-1/peers/2/checkpoints -name '*.safetensors' -newer "$1")" ]; }
status_names() { [[ $(grapevine status --data-dir run-1 2>&1) == *"on $1"* ]]; }
is_clean() { [ ! -e run-1/lock ] && [ ! -e run-1/peers/2/lock ] && [ ! -e run-1/peers/3 ]; }

be_head() {
  mkdir bin
  printf '#!/bin/bash\nexec node %q "$@"\n' "$deploy/../../src/cli/grapevine.cjs" > bin/grapevine
  chmod +x bin/grapevine
  PATH=$PWD/bin:$PATH
  start_cluster
  expect 60 "$(sinfo --version) has four idle nodes" are_idle
  grapevine keygen > /dev/null
  sbatch --nodes=2 "$deploy/slurm.sbatch" --set maxStepsPerSecond=200 --set checkpointSeconds=20 "$@"
  expect 180 'two peers train together' printed 2 ' 1 peer.*with node[12]'
  touch trained
  expect 60 'both have a checkpoint' has_checkpoints trained

  fail_node node2
  expect 120 'node2 has failed, and node1 trains alone' printed $(($(grep -c ' 0 peers' slurm-1.out || true) + 3)) ' 0 peers'
  expect 0 'the job still runs' job_has JobState=RUNNING
  fail_node node1
  expect 60 'node1 has failed, and the job is requeued' job_has Restarts=1
  expect 0 'status on the login node says that node1 has the folder' status_names node1
  expect 280 "it waits for node1's lock" printed 1 'is locked by process [0-9]+ on node1'
  expect 360 'both peers resume from their checkpoints' printed 2 'resuming from step'
  expect 60 'they train together' printed 2 ' 1 peer.*with node[34]'

  touch signalled
  scancel --signal=USR1 1
  expect 60 'SIGUSR1 ends the job' job_has JobState=COMPLETED
  expect 0 'both wrote a checkpoint' has_checkpoints signalled
  expect 0 'no lock and no further folder is left' is_clean
}

case ${1-} in
  --be-node | --be-head)
    [ $$ = 1 ] || { echo "$1 is for the script itself, inside its namespaces." >&2; exit 2; }
    "be_${1#--be-}" "${@:2}"
    ;;
  *)
    for program in slurmctld slurmd sbatch munged ip node; do
      command -v $program > /dev/null || { echo "$program is not in the PATH; the top of $script says what to install." >&2; exit 2; }
    done
    [ "$EUID" = 0 ] || { echo 'Namespaces need root; run this script as root.' >&2; exit 2; }
    work=$(mktemp -d)
    cd "$work"
    unshare --net --uts --pid --mount-proc --kill-child bash "$script" --be-head "$@" &
    trap 'kill -KILL $!' INT TERM HUP
    wait $! || { echo "The logs are in $work." >&2; exit 1; }
    rm -r "$work"
    ;;
esac
