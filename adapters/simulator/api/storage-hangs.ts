import { genericContentType } from '../../../src/core/pve/content-types.ts';
import type { SimulatedStorage } from '../cluster/state.ts';
import { ApiError, type RouteCall } from './call.ts';
import { splitList } from './formats.ts';

/** pveproxy waits this long for the daemon behind it. */
const PROXY_TIMEOUT_MS = 30_000;

/** A call waits for each storage that it activates, so it never ends if one of them hangs. */
export function hangOnStorage(call: RouteCall, routePath: string): Promise<never> | undefined {
  const hanging = call.world.storagesOf(call.node.name, call.state).filter(({ hangs }) => hangs);
  if (!hanging.some((storage) => activates(routePath, call.params, storage))) return undefined;
  return new Promise((_, reject) => {
    call.world.clock.after(PROXY_TIMEOUT_MS, () => reject(new ApiError(596, 'Connection timed out', { bare: true })));
  });
}

/** `storage=` filters the list of storages only after all were activated (pve-storage 9.1, source). */
function activates(routePath: string, params: RouteCall['params'], { id, content }: SimulatedStorage): boolean {
  if (routePath === '/nodes/{node}/storage')
    return (
      params.content === undefined ||
      splitList(params.content).some((type) => content.map(genericContentType).includes(type))
    );
  if (routePath === '/nodes/{node}/storage/{storage}/status') return true;
  if (routePath.startsWith('/nodes/{node}/storage/{storage}/')) return params.storage === id;
  return routePath === '/nodes/{node}/vzdump/extractconfig' && params.volume?.startsWith(`${id}:`) === true;
}
