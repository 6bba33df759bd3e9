import type { Fact } from '../../../src/core/card.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { readWebProxy } from './web-proxy.ts';

/**
 * Names the domains that lead to a guest that is to be destroyed. They would fail, and one day show another guest with
 * its vmid.
 */
export async function publishedSitesFacts({ vmid }: Guest, context: PlanContext): Promise<readonly Fact[]> {
  if (!context.defaults.proxy) return [];
  const proxy = await attempt(() => readWebProxy(context, 'The web sites were not read'));
  if ('failed' in proxy) return [{ label: 'Web sites', value: `cannot be read: ${proxy.failed}` }];
  const domains = proxy.value.nginx.sites.filter(({ guest }) => guest === vmid).map(({ domain }) => domain);
  const [first] = domains;
  if (first === undefined) return [];
  const value = `${domains.join(', ')}: still published after that. To remove it: {root}proxy remove domain:${first}`;
  return [{ label: 'Web sites', value }];
}
