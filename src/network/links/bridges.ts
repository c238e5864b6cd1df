/** Finds this machine's addresses that only its own containers and virtual machines can reach, by the names of their network interfaces. */
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'

/** The interface names used by Docker, Podman, libvirt, LXC, Kubernetes, VMware, VirtualBox and Hyper-V. */
const VIRTUAL = /^(docker|br-|podman|virbr|veth|lxc|lxd|incus|cni|cali|flannel|kube|vmnet|vboxnet|VMware|VirtualBox|vEthernet)/

export function bridgeHosts(
  interfaces: Readonly<Record<string, readonly Pick<NetworkInterfaceInfo, 'address'>[] | undefined>> = networkInterfaces(),
): ReadonlySet<string> {
  const virtual = Object.entries(interfaces).filter(([name]) => VIRTUAL.test(name))
  return new Set(virtual.flatMap(([, addresses = []]) => addresses.map(({ address }) => address)))
}
