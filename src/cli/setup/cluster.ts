import type { ClusterConfig, Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';

/** Returns the cluster that was named, or the only one. Throws Failed when it is not clear which is meant. */
export function namedOrOnlyCluster(
  config: Config,
  named: string | undefined,
  what = 'Nothing was printed',
): { name: string; entry: ClusterConfig } {
  const names = Object.keys(config.clusters);
  const name = named ?? (names.length === 1 ? names[0] : undefined);
  const entry = name === undefined ? undefined : config.clusters[name];
  if (name !== undefined && entry) return { name, entry };
  let why = `the config has ${names.length} clusters`;
  if (named !== undefined) why = `the config has no cluster ${named}`;
  return fail('bad-input', {
    what,
    why,
    next: `name one: --cluster ${names.join(' or --cluster ') || 'NAME'}`,
  });
}
