import type { ResourceRow } from './schema.ts';

/**
 * Whether `/cluster/resources` can be taken as it came, which is nearly always: the schema would copy each of ten
 * thousand rows to change nothing. Whatever is not plain here is for the schema to read or refuse.
 */
export const arePlainResources = (data: unknown): data is ResourceRow[] => Array.isArray(data) && data.every(isPlain);

type Unread = { readonly [key in keyof ResourceRow]?: unknown };

const isText = (value: unknown): boolean => value === undefined || typeof value === 'string';
const isNumber = (value: unknown): boolean => value === undefined || Number.isFinite(value);

function isPlain(row: Unread | null): boolean {
  if (typeof row?.type !== 'string' || row.type === '') return false;
  if (row.node === undefined && row.type !== 'pool') return false;
  if (row.vmid === undefined && (row.type === 'lxc' || row.type === 'qemu')) return false;
  return (
    (row.template === undefined || row.template === 0 || row.template === 1) &&
    isText(row.node) &&
    isText(row.status) &&
    isText(row.name) &&
    isText(row.tags) &&
    isText(row.pool) &&
    isText(row.lock) &&
    isText(row.hastate) &&
    isNumber(row.vmid) &&
    isNumber(row.cpu) &&
    isNumber(row.maxcpu) &&
    isNumber(row.mem) &&
    isNumber(row.maxmem) &&
    isNumber(row.disk) &&
    isNumber(row.maxdisk) &&
    isNumber(row.uptime)
  );
}
