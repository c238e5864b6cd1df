"""
`delay_line.py COUNT MILLISECONDS` creates the TUN devices port0, port1 and so on, and passes each IPv4 packet after that delay to the
device whose number is one below the last byte of the packet's destination. It stands in for `tc netem`, which many kernels lack.
It prints a line once the devices exist, and ends when its input is closed.
"""

import fcntl
import os
import select
import struct
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001
LARGEST_PACKET = 65_535


def open_device(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN_NO_PI))
    return device


def main(count: int, delay: float) -> None:
    devices = [open_device(f"port{index}") for index in range(count)]
    print("ready", flush=True)
    travelling: deque[tuple[float, int, bytes]] = deque()
    while True:
        wait = max(0, travelling[0][0] - time.monotonic()) if travelling else None
        for device in select.select([0, *devices], [], [], wait)[0]:
            if device == 0:
                return
            packet = os.read(device, LARGEST_PACKET)
            if packet[0] >> 4 == 4 and 1 <= packet[19] <= count:
                travelling.append((time.monotonic() + delay, devices[packet[19] - 1], packet))
        while travelling and travelling[0][0] <= time.monotonic():
            os.write(*travelling.popleft()[1:])


main(int(sys.argv[1]), float(sys.argv[2]) / 1000)
