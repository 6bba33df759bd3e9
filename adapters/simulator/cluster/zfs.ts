import type { SimulatedStorage } from './state.ts';

/** The data set below which a ZFS storage keeps its volumes. Proxmox's installer puts local-zfs into rpool/data. */
export const datasetOf = ({ id, pool }: SimulatedStorage): string => pool ?? (id === 'local-zfs' ? 'rpool/data' : id);
