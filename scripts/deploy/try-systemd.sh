#!/bin/bash
# Runs grapevine.service under a real systemd on two machines made of namespaces, and checks that their peers trust each other.
# It needs root, a mounted cgroup2, Debian's systemd and iproute2, Node 26 on the PATH, and a clone in which `npm ci` has run.
# This machine gets a temporary folder and a cgroup, which are removed afterwards.
set -euo pipefail
script=$(realpath "$0")
deploy=$(dirname "$script")

# be_machine NAME COMMAND: becomes the systemd of a machine whose unit runs `grapevine COMMAND`.
be_machine() {
  mkdir "$1"
  cp -a /etc "$1/etc"
  mount --bind "$1/etc" /etc
  echo "$1" > /etc/hostname
  for folder in /run /var/lib /var/log /usr/local; do mount -t tmpfs -o mode=755 tmpfs $folder; done
  # The unit hides /home, /root and /tmp, where the clone and Node may be.
  mkdir /usr/local/{bin,grapevine,units}
  mount --bind -o ro "$deploy/../.." /usr/local/grapevine
  cp "$(node -p process.execPath)" /usr/local/bin/node
  printf '#!/bin/sh\nexec node /usr/local/grapevine/dist/lib/cli/grapevine.cjs "$@"\n' > /usr/local/bin/grapevine
  chmod +x /usr/local/bin/grapevine
  useradd --system --create-home --home-dir /var/lib/grapevine grapevine

  # Only these units exist, so nothing else of a boot runs.
  sed "/^ExecStart/s/start --continue --env CartPole-v1/$2/" "$deploy/grapevine.service" > /usr/local/units/grapevine.service
  cp /lib/systemd/system/systemd-journald.{service,socket} /usr/local/units
  for target in sysinit basic network-online; do printf '[Unit]\nDescription=%s\n' $target > /usr/local/units/$target.target; done
  printf '[Unit]\nWants=systemd-journald.service grapevine.service\n' > /usr/local/units/multi-user.target
  printf '[Journal]\nReadKMsg=no\nAudit=no\nStorage=volatile\n' > /etc/systemd/journald.conf

  # systemd must not change this machine's kernel settings, devices, clock or other cgroups.
  mount --bind -o ro /proc/sys /proc/sys
  mount -t sysfs -o ro sysfs /sys
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  mkdir /run/dev
  mount -t tmpfs -o mode=755 tmpfs /run/dev
  cp -a /dev/{null,zero,full,random,urandom,tty} /run/dev
  mount --move /run/dev /dev
  mkdir /dev/pts
  mount -t devpts -o newinstance,ptmxmode=666 devpts /dev/pts
  ln -s pts/ptmx /dev/ptmx
  for folder in /tmp /var/tmp; do mount -t tmpfs tmpfs $folder; done
  cd /
  exec env -i container=trial SYSTEMD_UNIT_PATH=/usr/local/units \
    setpriv --bounding-set -sys_time,-sys_module,-sys_boot /lib/systemd/systemd --unit=multi-user.target
}

# start_machine NUMBER COMMAND
start_machine() {
  local name=machine$1
  ip netns add "$name"
  ip link add "$name" type veth peer name eth0 netns "$name"
  ip link set "$name" master lan up
  ip -n "$name" address add "10.78.0.$1/24" dev eth0
  ip -n "$name" link set eth0 up
  ip -n "$name" link set lo up
  mkdir "$cgroup/$name"
  (
    echo 0 > "$cgroup/$name/cgroup.procs"
    exec nsenter --net="/run/netns/$name" unshare --uts --ipc --cgroup --pid --mount-proc --kill-child bash "$script" --be-machine "$name" "$2"
  ) > "$name.log" 2>&1 &
  echo $! > "$name.pid"
  disown
}

# on NUMBER COMMAND...
on() { nsenter --all --target "$(pgrep --parent "$(cat "machine$1.pid")")" env PATH=/usr/local/bin:/usr/sbin:/usr/bin "${@:2}"; }

# expect SECONDS WHAT COMMAND...
expect() {
  local deadline=$((SECONDS + $1))
  until "${@:3}" 2> last-error.log; do
    if ((SECONDS >= deadline)); then
      echo "FAILED after $1 s: $2" >&2
      for n in 1 2; do on $n journalctl --no-pager >> "machine$n.log" || true; done
      exit 1
    fi
    sleep 1
  done
  echo "$SECONDS s: $2"
}

unit_has() { [ "$(on "$1" systemctl show grapevine --property "${2%=*}")" = "$2" ]; }
status_of() { on "$1" runuser -u grapevine -- grapevine status --data-dir /var/lib/grapevine/data; }
trusts() { [[ $(status_of "$1") =~ machine$2-[[:alnum:]]+\ +yes\ +alive ]]; }
give_key() { on "$1" sh -c 'cat > /run/swarm.key && install --owner grapevine --mode 600 /run/swarm.key /var/lib/grapevine/' < swarm.key; }

be_lan() {
  mount -t tmpfs tmpfs /run
  ip link add lan type bridge
  ip link set lan up
  node "$deploy/../../dist/lib/cli/grapevine.cjs" keygen > /dev/null
  start_machine 1 'start --continue --env CartPole-v1 --set maxStepsPerSecond=500'
  start_machine 2 'join 10.78.0.1:4001 --continue --set maxStepsPerSecond=500'
  for n in 1 2; do expect 60 "without the key, the unit of machine$n fails" unit_has $n ActiveState=failed; done
  expect 0 'it is not tried again' unit_has 1 NRestarts=0

  for n in 1 2; do give_key $n; done
  on 2 systemctl start grapevine
  expect 90 'machine2 finds nobody, and tries again' unit_has 2 SubState=auto-restart
  on 1 systemctl start grapevine
  expect 90 'machine1 trusts machine2' trusts 1 2
  expect 30 'machine2 trusts machine1' trusts 2 1

  on 1 systemctl kill --signal=KILL grapevine
  expect 30 'machine1 is restarted after a crash' unit_has 1 NRestarts=1
  expect 90 'it trusts machine2 again' trusts 1 2
  on 2 systemctl stop grapevine
  expect 0 'a stop ends the peer with exit code 0' unit_has 2 Result=success
}

case ${1-} in
  --be-machine | --be-lan)
    [ $$ = 1 ] || { echo "$1 is for the script itself, inside its namespaces." >&2; exit 2; }
    "be_${1#--be-}" "${@:2}"
    ;;
  *)
    for program in systemctl ip node pgrep; do
      command -v $program > /dev/null || { echo "$program is not in the PATH; the top of $script says what to install." >&2; exit 2; }
    done
    [ "$EUID" = 0 ] || { echo 'Namespaces need root; run this script as root.' >&2; exit 2; }
    cgroups=$(findmnt --types cgroup2 --first-only --noheadings --output TARGET) || { echo 'No cgroup2 is mounted.' >&2; exit 2; }
    export cgroup=$cgroups/grapevine-trial-$$
    mkdir "$cgroup"
    trap 'find "$cgroup" -depth -type d -delete' EXIT
    work=$(mktemp -d)
    cd "$work"
    unshare --net --pid --mount-proc --kill-child bash "$script" --be-lan &
    trap 'kill -KILL $!' INT TERM HUP
    wait $! || { echo "The logs are in $work." >&2; exit 1; }
    rm -r "$work"
    ;;
esac
