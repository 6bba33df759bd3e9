import type { SiteBot } from './site-bot.ts';
import { type Site, SPARE } from './sites.ts';

interface Stage {
  readonly site: Site;
  readonly bot: SiteBot;
  /** Really runs a line, in the words of the examples. */
  run(line: string): Promise<string>;
}

/** Brings about a state that only this line needs and that would be in the way of others. The result ends it again. */
export async function prepareFor(line: string, { site, bot, run }: Stage): Promise<(() => unknown) | undefined> {
  const { world } = bot.simulator;
  if (/^readonly o/.test(line)) {
    const scope = line.includes('cluster:all') ? ' cluster:all' : '';
    if (line.startsWith('readonly off')) await bot.type(`readonly on reason:test${scope}`);
    return () => bot.type(`readonly off${scope}`);
  }
  if (/^\w+ unlock/.test(line)) {
    const guest = world.guest(line.startsWith('ct') ? SPARE.ct : SPARE.vm)!;
    guest.lock = 'backup';
    return () => delete guest.lock;
  }
  // The other states take real changes, to the guests of the examples.
  if (site.onlyWatches || site.lines) return undefined;
  if (line.startsWith('replication enable') && site.fails) {
    await run('replication disable 103-0');
    return () => run('replication enable 103-0');
  }
  if (line.startsWith('ceph unset') && site.simulator.systems) {
    await run('ceph noout for:1h reason:test');
    return () => run('ceph unset');
  }
  if (line.startsWith('node return') && site.name === 'four nodes') {
    await run('node drain ovh3');
    return () => run('node return ovh3');
  }
  return undefined;
}
