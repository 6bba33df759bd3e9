import type { z } from 'zod';
import type { CephPoolsAnswer, CephStatusAnswer } from '../../src/core/pve/answers/for-commands.ts';
import type { CephDaemonCounts, CephSummary } from '../../src/core/systems/ceph.ts';

/** A placement group that is clean and active has all its copies, also while it is scrubbed. */
const isWhole = (state: string): boolean =>
  /\bactive\b/.test(state) && /\bclean\b/.test(state) && !state.includes('unknown');

/** `crushMap` is the map as text. Where it names no rule for a pool, that pool counts as not spread. */
export function cephFrom(
  status: z.output<typeof CephStatusAnswer>,
  pools: z.output<typeof CephPoolsAnswer>,
  crushMap: string,
): CephSummary {
  const { health, monmap, pgmap, quorum_names: agreeing = [] } = status;
  const reported = Object.entries(health?.checks ?? {}).filter(
    ([, { severity, muted }]) => severity === 'HEALTH_ERR' && !muted,
  );
  // Ceph 19.2.6 and 20.2.4 call the keys of every older cluster an error, from the first updated monitor on.
  const errors = reported.filter(([code]) => !code.startsWith('AUTH_INSECURE_'));
  const isOnlyAboutKeys = reported.length > 0 && errors.length === 0;
  const wholeStates = (pgmap.pgs_by_state ?? []).filter(({ state_name }) => isWhole(state_name));
  const wholeGroups = wholeStates.reduce((total, { count }) => total + count, 0);
  const hostsWithDisks = crushBlocks(crushMap, 'host').filter(([, body]) => /^\s*item osd\./m.test(body));
  const rules = new Map(crushBlocks(crushMap, 'rule'));
  return {
    whole: wholeGroups >= (pgmap.num_pgs ?? 0),
    agreeing,
    disksDown: countDisksDown(health),
    health: isOnlyAboutKeys ? 'HEALTH_WARN' : (health?.status ?? 'UNKNOWN'),
    errors: errors.map(([name]) => name).toSorted(),
    up: countDaemonsUp(status),
    monitors: monmap?.num_mons || monmap?.mons?.length || 0,
    disksOn: hostsWithDisks.map(([name]) => name),
    pools: pools.map(({ pool_name: name, size = 0, min_size: needed = size, crush_rule_name: rule = '' }) => ({
      name,
      size,
      needed,
      spread: isSpread(rules.get(rule) ?? ''),
    })),
  };
}

/** A metadata server keeps its rank while it replays its journal, and as `up:active(laggy or crashed)`. */
function countDaemonsUp({ osdmap, quorum_names, mgrmap, fsmap }: z.output<typeof CephStatusAnswer>): CephDaemonCounts {
  const serving = fsmap?.by_rank.filter(({ status }) => /^up:(active|standby-replay)$/.test(status)) ?? [];
  return {
    osd: osdmap?.num_up_osds,
    mon: quorum_names?.length,
    mgr: mgrmap && Number(mgrmap.available) + (mgrmap.num_standbys ?? mgrmap.standbys?.length ?? 0),
    mds: fsmap && serving.length + fsmap['up:standby'],
  };
}

/** Ceph's check leaves out disks that are out already, and is listed also while it is muted. */
function countDisksDown(health: z.output<typeof CephStatusAnswer>['health']): number | undefined {
  if (!health) return undefined;
  const check = health.checks['OSD_DOWN'];
  return check ? check.summary?.count : 0;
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
