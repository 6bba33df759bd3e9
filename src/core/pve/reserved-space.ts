/** The file systems under these storages may keep blocks for root, as ext4 does with 5 %. */
const TYPES_WITH_RESERVE = ['dir', 'nfs', 'cifs', 'pbs'];
const NEARLY_FULL = 0.75;

/**
 * `/cluster/resources` counts reserved blocks as free, and only a node's own list of storages has `avail`. That list
 * activates other storages too, so it is asked only where the reserve can decide anything.
 */
export const mayReserveMatter = (type: string, used: number, total: number): boolean =>
  TYPES_WITH_RESERVE.includes(type) && used > NEARLY_FULL * total;
