/** Browser substitute without circuit relays. A tab only dials, and has no address at which other peers could reach it. */
export const relayTransports = () => []
export const relayServices = async () => ({})
