import { MINUTE } from '../../../../core/time-units.ts';
import { guestName, someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { startOffer } from './diagnosis.ts';
import { hasCrashed, hasLasted, hasStarted } from './excuses.ts';
import { isOfProxy, type WebMemory } from './memory.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** Finds the troubles of the proxy itself. A proxy that is down is one trouble, however many sites it has. */

export const PROXY_DOWN = 'web/proxy';
export const PROXY_CONFIG = 'web/nginx-config';

/** A refused configuration is posted only after this long, since somebody may be editing the files. */
const EDITING_TIME = 15 * MINUTE;

/** Wraps a command so that root can run it on the node of the proxy. */
export const inProxy = ({ guest }: ProxyStanding, line: string): string => `pct exec ${guest.vmid} -- ${line}`;

export const onItsNode = ({ node }: ProxyStanding): string => `on ${node ?? 'the node of the proxy'}`;

export function proxyTroubles(
  proxy: ProxyStanding | undefined,
  sites: readonly Standing[],
  { posted }: WebMemory,
  context: Scene,
): Trouble[] {
  if (!proxy || proxy.excuse?.sort === 'off') return [];
  const { memory, excuse, guest, node } = proxy;
  const { dead, invalid, stoppedSince, at = context.at } = memory;
  const isStopped = stoppedSince !== undefined;
  // A container that is stopped is not asked.
  const seenAt = isStopped ? context.at : at;
  const isDue = !excuse && hasBeenDownLongEnough(proxy, context);
  // After a start, only an answer shows that nginx is back.
  const isUnproven = isStopped || dead !== undefined || at <= (memory.awayAt ?? 0);
  const isDown = isDue || (PROXY_DOWN in posted && isUnproven);
  const isInvalid = invalid && (PROXY_CONFIG in posted || (!dead && at - invalid.since >= EDITING_TIME));
  const common = { guest, nodes: node === undefined ? [] : [node], seenAt };
  const name = guestName(guest);
  const names = sites.filter(({ site }) => isOfProxy(site)).map(({ site }) => site.name);
  const { means, ...advice } = whyDown(proxy);
  const sitesLines = names.length > 0 ? [`Sites: ${someOf(names, 8)}`] : [];
  const down: Trouble = {
    ...common,
    ...advice,
    key: PROXY_DOWN,
    severity: 'critical',
    title: `Proxy DOWN: ${name}, with all its sites`,
    means: [...means, ...sitesLines],
    since: stoppedSince ?? dead?.since,
    after: isDue ? 0 : 'shown',
    cause: `guest/${guest.vmid}`,
    explainedBy: [`guest/${guest.vmid}`],
    subject: `proxy ${name}`,
    over: `Proxy ${name} answers again`,
  };
  const refusing: Trouble = {
    ...common,
    key: PROXY_CONFIG,
    severity: 'warning',
    title: `nginx REFUSES its configuration: proxy ${name}`,
    means: ['It runs with what it read before, and would not start again. Until then its sites are not checked.'],
    next: `correct what nginx names. To see it, run ${onItsNode(proxy)}:`,
    commands: [inProxy(proxy, 'nginx -t')],
    since: invalid?.since,
    after: 0,
    subject: `the configuration of nginx in ${name}`,
    over: `nginx in ${name} accepts its configuration again`,
  };
  const troubles: Trouble[] = [];
  if (isDown) troubles.push(down);
  if (isInvalid) troubles.push(refusing);
  return troubles;
}

function hasBeenDownLongEnough({ guest, memory }: ProxyStanding, context: Scene): boolean {
  const { dead, stoppedSince, excusedAt, awayAt = 0, at = context.at } = memory;
  if (stoppedSince !== undefined) return hasCrashed(guest, context) && hasStarted(excusedAt, context.at, context);
  return hasLasted(dead, at, Math.max(excusedAt ?? 0, awayAt), context);
}

function whyDown(proxy: ProxyStanding): Pick<Trouble, 'means' | 'next' | 'commands' | 'offers'> {
  const { dead, invalid, stoppedSince } = proxy.memory;
  if (stoppedSince !== undefined)
    return {
      means: ['Its container is stopped, and no task in Proxmox did that.'],
      next: `check the log of ${guestName(proxy.guest)} in Proxmox, then start it.`,
      offers: [startOffer(proxy.guest)],
    };
  const commands = [inProxy(proxy, 'nginx -t'), inProxy(proxy, 'systemctl restart nginx')];
  const next = `test the configuration of nginx, then restart it. Run ${onItsNode(proxy)}:`;
  if (!dead) return { means: ['nginx has not answered since its container was away.'], next, commands };
  if (dead.runs) return { means: ['nginx runs, but answers for none of its sites.'], next, commands };
  if (invalid) return { means: ['nginx does not run, and refuses its configuration.'], next, commands };
  return { means: ['nginx does not run.'], next, commands };
}
