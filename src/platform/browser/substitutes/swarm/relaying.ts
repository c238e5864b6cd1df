/** A tab dials daemons, and has no address at which others could reach it. */
export const relayTransports = () => []
export const relayServices = async () => ({})
