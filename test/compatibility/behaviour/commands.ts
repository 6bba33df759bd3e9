import { atSite, linesOf } from './commands/lines.ts';
import { listenToPolicies, observe, type PolicyTap } from './commands/listen.ts';
import { prepareFor } from './commands/prepare.ts';
import { loadRelease, type Release } from './commands/release.ts';
import type { CommandRow } from './commands/row.ts';
import { openSiteBot, type SiteBot } from './commands/site-bot.ts';
import { type Lines, SITES, type Site } from './commands/sites.ts';

/** Types the examples of every command of the code under `root`, on each site. */
export async function record(root: string): Promise<CommandRow[]> {
  const release = await loadRelease(root);
  const examples = release.commands.flatMap((command) => command.examples);
  return typeOnSites(release, (site) => linesOf(examples, site));
}

/** Types the lines of these recorded rows, whatever the examples under `root` are by now. */
export async function replay(root: string, rows: readonly CommandRow[]): Promise<CommandRow[]> {
  // Some lines are prepared by real changes, so a line of only one release keeps its place among the others.
  const ids: string[] = [];
  let place = 0;
  for (const { id } of rows) {
    if (!ids.includes(id)) ids.splice(place, 0, id);
    place = ids.indexOf(id) + 1;
  }
  const after = (prefix: string) => ids.filter((id) => id.startsWith(prefix)).map((id) => id.slice(prefix.length));
  const linesAt = (site: Site) => ({
    healthy: after(prefixOf(site, 'healthy')),
    outage: after(prefixOf(site, 'outage')),
  });
  return typeOnSites(await loadRelease(root), linesAt);
}

const prefixOf = ({ name }: Site, scene: keyof Lines) => (scene === 'healthy' ? `${name}: ` : `${name}, one down: `);

async function typeOnSites(release: Release, linesAt: (site: Site) => Lines): Promise<CommandRow[]> {
  const tap = listenToPolicies(release);
  const rows: CommandRow[] = [];
  try {
    for (const site of SITES) {
      const bot = await openSiteBot(release, site);
      try {
        rows.push(...(await typeOnSite(site, linesAt(site), bot, tap, release)));
      } finally {
        await bot.close();
      }
    }
  } finally {
    tap.stop();
  }
  return rows;
}

async function typeOnSite(site: Site, lines: Lines, bot: SiteBot, tap: PolicyTap, release: Release) {
  const rows: CommandRow[] = [];
  const { ids } = bot;
  const run = async (line: string) => {
    tap.instead = 'allow all';
    const id = await bot.run(atSite(line, site));
    tap.instead = undefined;
    return id;
  };
  for (const [name, line] of Object.entries(site.past)) ids.set(`{${name}}`, await run(line));
  bot.replaceKey();
  await bot.passMinutes(3);
  for (const [name, id] of Object.entries(await bot.lookUpIds())) ids.set(`{${name}}`, id);

  const typeAll = async (scene: keyof Lines) => {
    for (const line of lines[scene]) {
      const tidyUp = await prepareFor(line, { site, bot, run });
      rows.push({ id: prefixOf(site, scene) + line, ...bot.withoutIds(await observe(line, bot, tap, release)) });
      await tidyUp?.();
    }
  };
  await typeAll('healthy');
  if (!site.fails) return rows;
  await bot.loseNode(site.fails);
  await typeAll('outage');
  return rows;
}
