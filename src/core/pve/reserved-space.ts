import { hasTrait } from './storage-types.ts';

const NEARLY_FULL = 0.75;

/**
 * `/cluster/resources` counts reserved blocks as free, and only a node's own list of storages has `avail`. That list
 * activates other storages too, so it is asked only where the reserve can decide anything.
 */
export const mayReserveMatter = (type: string, used: number, total: number): boolean =>
  hasTrait(type, 'root-reserve') && used > NEARLY_FULL * total;
