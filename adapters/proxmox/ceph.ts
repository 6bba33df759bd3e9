import type { z } from 'zod';
import type { CephPoolsAnswer, CephStatusAnswer } from '../../src/core/pve/answers/for-commands.ts';
import type { CephSummary } from '../../src/core/systems/ceph.ts';
import { judgeCeph } from '../../src/core/systems/ceph-judge.ts';

/** `crushMap` is the map as text. Where it names no rule for a pool, that pool counts as not spread. */
export function cephFrom(
  status: z.output<typeof CephStatusAnswer>,
  pools: z.output<typeof CephPoolsAnswer>,
  crushMap: string,
): CephSummary {
  const hostsWithDisks = crushBlocks(crushMap, 'host').filter(([, body]) => /^\s*item osd\./m.test(body));
  const rules = new Map(crushBlocks(crushMap, 'rule'));
  return {
    ...judgeCeph(status),
    disksOn: hostsWithDisks.map(([name]) => name),
    pools: pools.map(({ pool_name: name, size = 0, min_size: needed = size, crush_rule_name: rule = '' }) => ({
      name,
      size,
      needed,
      spread: isSpread(rules.get(rule) ?? ''),
    })),
  };
}

/** This returns the name and the body of each block like `host ovh1 { … }`. */
function crushBlocks(crushMap: string, kind: 'host' | 'rule'): readonly (readonly [string, string])[] {
  const blocks = crushMap.matchAll(new RegExp(`^${kind} (\\S+) \\{([^}]*)\\}`, 'gm'));
  return [...blocks].map(([, name = '', body = '']) => [name, body]);
}

/**
 * A rule spreads the copies when it chooses by host, rack or site. One that chooses among single disks can take two of
 * one node.
 */
function isSpread(rule: string): boolean {
  const chosen = [...rule.matchAll(/^\s*step choose\S* .*\btype (\S+)/gm)].map(([, type]) => type);
  return chosen.length > 0 && !chosen.includes('osd');
}
