import { genericContentType } from '../../../src/core/pve/content-types.ts';
import type { SimulatedStorage } from '../cluster/state.ts';
import type { HangingProgram } from '../cluster/workers.ts';
import type { World } from '../cluster/world.ts';
import { ApiError, type RouteCall } from './call.ts';
import { splitList } from './formats.ts';

/** Which calls need a worker of pvedaemon, and what that worker may wait for without end (PVE 9.2, source). */

/** Besides all changes and logins, these reads are `protected`. pveproxy answers the others itself. */
const PROTECTED_READS = [
  /^\/(cluster\/(status|config\/qdevice|backup-info\/|ceph\/)|access\/users)/,
  /^\/nodes\/[^/]+\/(ceph|services|hosts|storage|disks|apt\/update|replication|rrddata|syslog|vzdump\/extractconfig|tasks\/)/,
  /^\/nodes\/[^/]+\/(lxc|qemu)($|\/\d+\/(status\/current|snapshot$|feature|migrate|rrddata|agent|interfaces))/,
];

const PROGRAMS: readonly (readonly [RegExp, HangingProgram])[] = [
  [/\/disks\/(zfs|list)/, 'zpool'],
  [/\/disks\/(lvm|list)/, 'lvm'],
  [/\/disks\/smart/, 'smartctl'],
  [/\/syslog$/, 'journalctl'],
];

/** The node on which this read may hang for good, if it is such a read. */
export const nodeWhereReadMayHang = (path: string): string | undefined =>
  /^\/nodes\/([^/]+)\/(disks\/|storage|syslog|vzdump\/extractconfig)/.exec(path)?.[1];

/** Runs a call when a worker is free and nothing hangs. After pveproxy has given up with 596, it is still carried out. */
export function runInWorker(call: RouteCall, method: string, path: string, run: () => unknown): unknown {
  const { world, node } = call;
  const { workers } = world;
  if (method === 'GET' && !PROTECTED_READS.some((paths) => paths.test(path))) return run();
  const isOver = () => method !== 'GET' || !waitsForHang(call, path);
  if (isOver() && !workers.areAllHeld(node.name)) return run();
  const work = async () => {
    while (workers.areAllHeld(node.name)) await workers.until(() => !workers.areAllHeld(node.name));
    workers.hold(node.name, path, isOver);
    await workers.until(isOver);
    return run();
  };
  return withinProxyTimeout(world, work());
}

export function withinProxyTimeout<T>({ clock, workers }: World, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(new ApiError(596, 'Connection timed out', { bare: true }));
    const cancel = workers.proxyTimeoutMs > 0 ? clock.after(workers.proxyTimeoutMs, giveUp) : giveUp();
    work.then(resolve, reject).finally(() => cancel?.());
  });
}

function waitsForHang({ world, node, state, params }: RouteCall, path: string): boolean {
  if (PROGRAMS.some(([paths, program]) => paths.test(path) && world.workers.hangs(node.name, program))) return true;
  return world.storagesOf(node.name, state).some((storage) => storage.hangs && activates(path, params, storage));
}

/** `storage=` filters the list of storages only after all were activated (pve-storage 9.1, source). */
function activates(path: string, params: RouteCall['params'], { id, content }: SimulatedStorage): boolean {
  const [, , , area, storage, topic] = path.split('/');
  if (area !== 'storage') return path.endsWith('/extractconfig') && params.volume?.startsWith(`${id}:`) === true;
  if (storage !== undefined) return topic === 'status' || params.storage === id;
  const wanted = params.content === undefined ? undefined : splitList(params.content);
  return wanted?.some((type) => content.map(genericContentType).includes(type)) ?? true;
}
