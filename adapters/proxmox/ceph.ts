import type { z } from 'zod';
import type { Ceph } from '../../src/core/ceph.ts';
import type { CephPools, CephStatus } from './schema.ts';

/** A placement group that is clean and active has all its copies, also while it is scrubbed. */
const isWhole = (state: string): boolean => /(?:^|\+)active(?:\+|$)/.test(state) && /(?:^|\+)clean(?:\+|$)/.test(state);

/** `map`: the CRUSH map as text. Where it names no rule for a pool, that pool counts as not spread. */
export function cephFrom(
  { health, monmap, pgmap, quorum_names: agreeing = [] }: z.output<typeof CephStatus>,
  pools: z.output<typeof CephPools>,
  map: string,
): Ceph {
  const whole = (pgmap.pgs_by_state ?? []).filter(({ state_name }) => isWhole(state_name));
  const clean = whole.reduce((total, { count }) => total + count, 0);
  const hosts = blocks(map, 'host').filter(([, body]) => /^\s*item osd\./m.test(body));
  const rules = new Map(blocks(map, 'rule'));
  return {
    whole: clean >= (pgmap.num_pgs ?? 0),
    agreeing,
    // The check leaves out disks that are out already, and is listed also while it is muted.
    disksDown: health && (health.checks['OSD_DOWN'] ? health.checks['OSD_DOWN'].summary?.count : 0),
    monitors: monmap?.num_mons || monmap?.mons?.length || 0,
    disksOn: hosts.map(([name]) => name),
    pools: pools.map(({ pool_name: name, size = 0, min_size: needed = size, crush_rule_name: rule = '' }) => ({
      ...{ name, size, needed },
      spread: isSpread(rules.get(rule) ?? ''),
    })),
  };
}

/** `host ovh1 { … }`, by name. */
const blocks = (map: string, kind: 'host' | 'rule'): readonly (readonly [string, string])[] =>
  [...map.matchAll(new RegExp(`^${kind} (\\S+) \\{([^}]*)\\}`, 'gm'))].map(([, name = '', body = '']) => [name, body]);

/** Chosen by host, rack or site. A rule that chooses among single disks can take two of one node. */
function isSpread(rule: string): boolean {
  const chosen = [...rule.matchAll(/^\s*step choose\S* .*\btype (\S+)/gm)].map(([, type]) => type);
  return chosen.length > 0 && !chosen.includes('osd');
}
