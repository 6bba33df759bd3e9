import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { openStore } from '../../../adapters/store/index.ts';
import {
  openSelftestChannel,
  type SelftestChannel,
  selftestChannelOver,
} from '../../../adapters/store/selftest-channel.ts';
import { assembleBot, connectClusters } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { Config } from '../../config/schema.ts';
import { systemClock as clock } from '../../core/clock.ts';
import { fail } from '../../core/failure.ts';
import { makeLog } from '../../core/log.ts';
import { withRoot } from '../../core/text/card-text.ts';
import { visibleBlock } from '../../core/text/untrusted.ts';
import { noticePlaces } from '../../messages/places.ts';
import { newRequestId } from '../../requests/draft.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import {
  type SelftestProgress,
  type SelftestSite,
  type SelftestVerdict,
  type SelftestWish,
  selftestVerdictOf,
  selftestWishSchema,
} from '../../selftest/progress.ts';
import { selftestPlanLines } from '../../selftest/texts.ts';
import { connectSsh } from '../connect-ssh.ts';
import { type OptionValues, readPveOption } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from '../setup/cluster.ts';
import { exitOnBrokenStore } from '../start.ts';
import { asOwnerOfStore } from '../without-root.ts';
import { failWithoutBot, followSelftest, NOT_BEGUN } from './follow.ts';
import { selftestReport } from './report-text.ts';

/** `bascule selftest` asks nothing at the terminal: the person who presses Start in chat is the one who agrees. */

const EXIT_CODES: Readonly<Record<SelftestVerdict, number>> = { passed: 0, failed: 1, incomplete: 1, skipped: 2 };

export async function runSelftest(options: OptionValues): Promise<number> {
  if (options.demo) return runInDemo(options);
  const config = readConfig(options.config);
  const wish = readRequest(options, config);
  if (options['dry-run']) return dryRun(wish, config);
  if (noticePlaces(config, wish.cluster).length === 0)
    fail('bad-input', {
      what: NOT_BEGUN,
      why: `cluster ${wish.cluster} has no channel in which somebody could start it`,
      next: 'add alerts: or channels: to it in the config, and restart the bot (bascule restart)',
    });
  if ('file' in config.store && !existsSync(config.store.file)) failWithoutBot('the bot has never run with this store');
  const progress = await asOwnerOfStore(config, async () => {
    const line = openSelftestChannel(config.store);
    try {
      await line
        .setting('leading')
        .catch((error: Error) => failWithoutBot(`its store cannot be read: ${error.message}`));
      return await follow(wish, line, config, options);
    } finally {
      await line.close();
    }
  });
  return conclude(wish, progress, config, options);
}

async function runInDemo(options: OptionValues): Promise<number> {
  const { config, stop, store, url } = await (await import('../demo.ts')).startDemo({
    pve: readPveOption(options.pve),
    speed: 5,
  });
  try {
    const wish = readRequest(options, config);
    if (options['dry-run']) return await dryRun(wish, config);
    print(`The chat of the demo: ${url}
As Alice, press Start. Then confirm each request that asks her; some want the container’s number typed.
As Oscar, approve each request that waits for an approval.`);
    const progress = await follow(wish, selftestChannelOver(config.store, store), config, options);
    return conclude(wish, progress, config, options);
  } finally {
    await stop();
  }
}

function readRequest(options: OptionValues, config: Config): SelftestWish {
  const { node, storage, template, 'backup-storage': backupStorage } = options;
  const cluster = namedOrOnlyCluster(config, options.cluster, NOT_BEGUN).name;
  const wish = selftestWishSchema.safeParse({
    id: newRequestId(),
    cluster,
    node,
    storage,
    backupStorage,
    template,
    at: 0,
  });
  return (
    wish.data ??
    fail('bad-input', {
      what: NOT_BEGUN,
      why: 'a node, storage or template is not named as Proxmox names them',
      next: 'write it as Proxmox shows it, for example --node pve1 --storage local-zfs',
    })
  );
}

/** Surveys with a bot of its own that is never started, so that it needs no running one and writes nothing. */
async function dryRun(wish: SelftestWish, given: Config): Promise<number> {
  const config = { ...given, spread: false, store: { file: ':memory:' } };
  const log = makeLog('error');
  print('Waiting for the cluster');
  const bot = assembleBot({
    config,
    chats: [],
    store: await openStore(config.store),
    clusters: connectClusters(config, clock, log),
    ssh: connectSsh(config, clock, log),
    clock,
    log,
    onBroken: (error) => exitOnBrokenStore(log, error),
  });
  let site: SelftestSite;
  try {
    site = await bot.selftests.survey(wish);
  } finally {
    await bot.stop();
  }
  const would = site.skips.create ? 'would try nothing.' : 'would do this:';
  const lines = [`A selftest on cluster ${site.cluster} ${would}`, ...selftestPlanLines(site), 'Nothing was changed.'];
  makePrinter(config, site.cluster)(lines.join('\n'));
  return site.skips.create ? EXIT_CODES.skipped : 0;
}

/** Some of these texts are a node's own, and must not steer the terminal. */
function makePrinter(config: Config, cluster: string): (text: string) => void {
  const root = commandPrefixAt(noticePlaces(config, cluster)[0] ?? { platform: 'slack' }, config);
  return (text) => print(visibleBlock(withRoot(text, root)));
}

function follow(wish: SelftestWish, line: SelftestChannel, config: Config, options: OptionValues) {
  const say = makePrinter(config, wish.cluster);
  return followSelftest(wish, {
    line,
    clock,
    say,
    interrupted: listenForInterrupt(),
    isDemo: options.demo,
  });
}

/** Prints and saves the report, and returns the exit code. */
function conclude(wish: SelftestWish, progress: SelftestProgress, config: Config, options: OptionValues): number {
  const report = selftestReport(progress, config);
  print(`\n${report}\n`);
  if (progress.onlyRemoves && progress.left.length === 0) print('For a new selftest, run this again.');
  const file = resolve(options.report ?? `bascule-selftest-${wish.id}.txt`);
  try {
    writeFileSync(file, `${report}\n`);
    print(`This report has no names, addresses or secrets. It is saved as ${file}`);
  } catch (error) {
    print(`The report was not saved: ${(error as Error).message}. Next: copy it from above, or use --report FILE`);
  }
  return EXIT_CODES[selftestVerdictOf(progress)];
}

/** npm forwards a Ctrl-C that has arrived already, so a second one counts only after a while. */
const SAME_PRESS_MS = 1000;

function listenForInterrupt(): AbortSignal {
  const interrupted = new AbortController();
  let firstAt = 0;
  const interrupt = () => {
    if (!interrupted.signal.aborted) {
      firstAt = clock.now();
      interrupted.abort();
      print('\nInterrupted. What was made is removed now; Ctrl-C again leaves that to the bot and the chat.');
    } else if (clock.now() - firstAt > SAME_PRESS_MS) process.exit(EXIT_CODES.incomplete);
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupt);
  return interrupted.signal;
}
