import type { Fact } from '../../../src/core/card.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { attempt } from '../../parts/guests.ts';
import { webProxy } from './web-proxy.ts';

/** Which domains lead to a guest that is to go: they would fail, and one day show another guest of its number. */
export async function publishedFact({ vmid }: Guest, context: PlanContext): Promise<readonly Fact[]> {
  if (!context.defaults.proxy) return [];
  const proxy = await attempt(() => webProxy(context, 'The web sites were not read'));
  if ('failed' in proxy) return [{ label: 'Web sites', value: `cannot be read: ${proxy.failed}` }];
  const domains = proxy.value.seen.sites.filter(({ guest }) => guest === vmid).map(({ domain }) => domain);
  if (domains.length === 0) return [];
  const value = `${domains.join(', ')}: still published after that. To remove it: {root}proxy remove domain:${domains[0]!}`;
  return [{ label: 'Web sites', value }];
}
