import { existsSync } from 'node:fs';
import { openStore } from '../../adapters/store/index.ts';
import { commands } from '../../handlers/index.ts';
import { readConfig } from '../config/read.ts';
import { type Config, configSchema } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import { type Incident, SILENCES, type Silence } from '../core/incident.ts';
import { makeLog } from '../core/log.ts';
import type { News } from '../core/news.ts';
import type { Store } from '../core/store.ts';
import { dateTime } from '../core/text/format.ts';
import { wordsOf } from '../core/text/said.ts';
import { withoutAge } from '../incidents/card.ts';
import { Incidents } from '../incidents/incidents.ts';
import { isDigest, isNote } from '../incidents/kinds.ts';
import { heldThere, routesOf, whyNotThere } from '../incidents/routes.ts';
import { withRoot } from '../messages/command-prefix.ts';
import { messageKey } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { lastBackup, oldestBackup } from '../monitoring/detectors/backups/last-backups.ts';
import { blankMemory, type DetectorMemory } from '../monitoring/detectors/index.ts';
import { storeConfig } from './audit/store.ts';
import type { OptionValues } from './option-values.ts';
import { print } from './print.ts';
import { finalNews, type Recording, type ReplayOut, readRecordings, replayAsJson, replaySteps } from './replay.ts';
import { type KnownSilences, readSilences, silenceRemark } from './replay-silences.ts';

/** The messages of a recording, made by the very code that posts them, with a store that lasts as long as that. */

interface Shown {
  readonly key: string;
  readonly at: number;
  readonly place: Place;
  readonly card: Card;
}

export async function replayFiles(paths: readonly string[], { json, config }: OptionValues): Promise<0 | 2> {
  const out: ReplayOut = { line: print, complain: (text) => void process.stderr.write(`${text}\n`) };
  if (json) return replayAsJson(paths, out);
  if (!existsSync(config)) return replayMessages(paths, undefined, out);
  const silences = await readSilences(() => storeConfig(config).store, Date.now());
  return replayMessages(paths, readConfig(config, process.env, 'none'), out, silences);
}

export async function replayMessages(
  paths: readonly string[],
  config: Config | undefined,
  out: ReplayOut,
  silences?: KnownSilences,
): Promise<0 | 2> {
  const { recordings, code } = readRecordings(paths, out);
  const remarks = new Set<string>();
  for (const recording of recordings) {
    if (recordings.length > 1) out.line(`== ${recording.file}`);
    const settings = settingsFor(recording, config);
    const silenced = (await silences?.of(settings.name)) ?? [];
    for (const line of await messagesOf(recording, settings.config, silenced)) out.line(line);
    if (silences) remarks.add(await silenceRemark(silences, settings.name));
  }
  for (const remark of remarks) out.complain(remark);
  return code;
}

/** A recording of a cluster that the config does not name is shown as its first one would be. */
function settingsFor({ cluster, zone }: Recording, config: Config | undefined): { name: string; config: Config } {
  const plain = () =>
    configSchema.parse({
      clusters: { [cluster]: { urls: ['https://127.0.0.1:8006'], token: 'a@pve!b=c', channels: ['alerts'] } },
    });
  const given = config ?? plain();
  const name = cluster in given.clusters ? cluster : Object.keys(given.clusters)[0]!;
  return { name, config: { ...given, clusters: { [cluster]: { ...given.clusters[name]!, zone } } } };
}

/** Seconds: reminders, quiet hours and the daily report are looked at so often, and after a long pause once. */
const TICK = 60;
const LONG = 2 * 86_400;

async function messagesOf(
  recording: Recording,
  config: Config,
  silences: readonly Silence[],
): Promise<readonly string[]> {
  const { cluster, zone, observations } = recording;
  const store = await openStore({ file: ':memory:' });
  try {
    await store.lead(() => undefined);
    for (const { until: _, ...silence } of silences)
      await store.keepRecord(
        { shelf: SILENCES, key: silence.id, value: { ...silence, cluster }, run: 'replay', at: 0 },
        [],
      );
    let now = (observations[0]?.at ?? 0) * 1000;
    let memory: DetectorMemory = blankMemory(cluster);
    const shown: Shown[] = [];
    const all: News[] = [];
    const marks = (vmid: number) => memory.world.guests[vmid];
    const incidents = new Incidents({
      config,
      store,
      clock: { now: () => now },
      outbox: {
        show: (key: string, place: Place, card: Card) => show(store, shown, { key, place, card, at: now }),
        fate: async () => ({}),
      },
      log: makeLog('error'),
      known: (command: string) => commands.some(({ name }) => name === command),
      nameOf: String,
      lastGood: (_: string, vmid: number) => lastBackup(memory, vmid),
      marks: (_: string, vmid: number) => marks(vmid),
      vitals: () => oldestBackup(memory),
    });
    // Monitoring has gone on for long: what the recording shows is new.
    await store.saveSetting(`incidents/${cluster}/baseline`, JSON.stringify({ since: 0, until: 0 }));
    for (const step of replaySteps(recording)) {
      if (step.at * 1000 - now > LONG * 1000) now = step.at * 1000;
      for (; now + TICK * 1000 <= step.at * 1000; now += TICK * 1000) await incidents.tick();
      now = Math.max(now, step.at * 1000);
      memory = step.memory;
      if (step.news.length === 0) continue;
      all.push(...step.news);
      await incidents.take(cluster, step.news);
    }
    await incidents.tick();
    const kept = await store.incidents({ cluster });
    return [
      ...worthShowing(shown).map((one) => textOf(one, zone)),
      ...finalNews(all).flatMap((news) => unposted(news, kept, shown, config, zone, marks)),
    ];
  } finally {
    await store.close();
  }
}

/** As if the platform had taken it at once. */
async function show(store: Store, shown: Shown[], message: Omit<Shown, 'edit'>): Promise<void> {
  const { key, place } = message;
  await store.wish(message);
  const wished = await store.message(key);
  if (wished)
    await store.delivered(key, wished.posted ?? { ...place, message: String(shown.length + 1) }, wished.version);
  shown.push(message);
}

/** The first card of each message, those with another title, and how it stood in the end. */
function worthShowing(shown: readonly Shown[]): readonly (Shown & { readonly edit: boolean })[] {
  const titles = new Map<string, string>();
  return shown.flatMap((one, n) => {
    const title = withoutAge(one.card.title);
    const before = titles.get(one.key);
    const isLast = !shown.slice(n + 1).some(({ key }) => key === one.key);
    if (before === title && !isLast) return [];
    titles.set(one.key, title);
    return [{ ...one, edit: before !== undefined }];
  });
}

function textOf({ at, place, card, edit }: Shown & { readonly edit: boolean }, zone: string): string {
  const { title, lines = [], table, code = [], picture, details = [], actions = [] } = card;
  const how = [...(place.thread ? ['in the thread'] : []), ...(edit ? ['edited'] : [])].join(', ');
  const below = [
    ...lines.map(wordsOf),
    ...code.flatMap((block) => block.split('\n')),
    ...(picture ? [`Picture: ${picture.alt}`] : []),
    ...(table ? [table.columns, ...table.rows].map((row) => row.join(' | ')) : []),
    ...(actions.length > 0 ? [actions.map(({ label }) => `[${label}]`).join(' ')] : []),
    ...details.map((line) => `▸ ${wordsOf(line)}`),
  ];
  const head = `${dateTime(at, zone).slice('2026-'.length)}  ${placeKey(place)}${how ? ` (${how})` : ''}`;
  return withRoot([head, `    ${title}`, ...below.map((line) => `      ${line}`)].join('\n'), '/pve ');
}

/** News of which a channel gets no message, and why. */
function unposted(
  news: News,
  incidents: readonly Incident[],
  shown: readonly Shown[],
  config: Config,
  zone: string,
  marks: Parameters<typeof whyNotThere>[2],
): readonly string[] {
  const said = `Not posted: ${news.kind}, ${news.text.split('\n')[0]!}`;
  if (news.kind === 'host-back' && shown.some(({ card }) => news.text.startsWith(card.title))) return [];
  const incident = incidents.find((one) => one.news.some((other) => other.incident === news.incident));
  if (!incident) return [`${said}\n    It is only in the daily report.`];
  return routesOf(config, news.cluster).flatMap((route) => {
    if (shown.some(({ key }) => key === messageKey(incident.id, route.place))) return [];
    const quiet = heldThere(route, incident.severity, zone, incident.openedAt);
    const why =
      isDigest(news) || isNote(news)
        ? 'it is only in the daily report'
        : (incident.held ??
          whyNotThere(route, incident, marks) ??
          (quiet === undefined ? 'it was over before it could be posted' : 'quiet hours'));
    return [`${said}\n    ${placeKey(route.place)}: ${why}`];
  });
}
