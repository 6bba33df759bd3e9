export const NOW = 1_795_000_000;
export const RESOURCES = '/cluster/resources';
export const node = (name: string, status = 'online') => ({ type: 'node', node: name, status });
export const storage = (on: string, used: number | string, more = {}) => ({
  type: 'storage',
  storage: 'backups',
  node: on,
  status: 'available',
  shared: 1,
  disk: used,
  maxdisk: 1000,
  ...more,
});
export const well = [node('ovh1'), node('ovh2'), node('ovh3')];
