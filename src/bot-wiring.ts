import { examinePeople } from './access/departed-people.ts';
import type { People } from './access/people.ts';
import { type BotParts, buildRequestPipeline, type RequestPipeline } from './bot-parts.ts';
import { ChatReceiver } from './chat/receiver.ts';
import { withNamedOptions } from './commands/named-options.ts';
import { commandNamed } from './commands/registry.ts';
import { toMs } from './core/basics/time-units.ts';
import { PLATFORMS } from './core/chat/platforms.ts';
import { shortMenuSpelling } from './core/commands/short-menu.ts';
import type { StoredOffer, StoreFault } from './core/store/store.ts';
import { AuditAnchors } from './health/audit-anchors.ts';
import { ChatHealth } from './health/chat-health.ts';
import { Heartbeat } from './health/heartbeat.ts';
import { selfChecks } from './health/self-checks.ts';
import { SelfMonitor } from './health/self-monitor.ts';
import { Incidents } from './incidents/incidents.ts';
import { postLastMessage } from './incidents/last-message.ts';
import { type MonitoringFacts, monitoringFactsFrom } from './incidents/monitoring-facts.ts';
import { Pagers } from './incidents/pagers.ts';
import { chatWithPrefix } from './messages/command-prefix.ts';
import type { FindCommand } from './messages/commands-as-code.ts';
import { detailsFolder } from './messages/details.ts';
import { createFallbackFinder, findOutcomeFallback, waitsForChannel } from './messages/fallback.ts';
import { changedKeyNotice } from './messages/host-key-notice.ts';
import { linkFinder } from './messages/links.ts';
import { Outbox } from './messages/outbox.ts';
import { monitoredBackupJobs } from './monitoring/detectors/backups/last-backups.ts';
import {
  incompleteBackupsIn,
  type LostBackup,
  lostBackupsIn,
  withKnownDamage,
} from './monitoring/known-backups/lost-chunks.ts';
import { Poller } from './monitoring/poller.ts';
import { withBackupOwners } from './monitoring/shared-backups/index.ts';
import { LastCheck } from './requests/last-check.ts';
import { commandPrefixAt } from './requests/planning.ts';
import { Reminders } from './requests/reminders.ts';
import { ResultRechecks } from './requests/result-rechecks.ts';
import { closeIfCardIsAhead } from './restart/close-request.ts';
import { StartCheck } from './restart/start-check.ts';
import { DowntimeTracker } from './runs/downtime.ts';
import { Runner } from './runs/runner.ts';
import type { RunnerHooks } from './runs/runner-hooks.ts';
import { Schedules } from './schedules/schedules.ts';
import { Selftests } from './selftest/selftests.ts';
import type { LeaderSide } from './spread/leader.ts';
import { Spread } from './spread/spread.ts';

export type WiredBot = ReturnType<typeof wireBot>;

/**
 * Builds the parts of a bot and joins them, but starts none. Several need each other, so they get functions that find the
 * other part later.
 */
export function wireBot(given: BotParts, isConnected: () => boolean) {
  const findPeople = (): People => side.people;
  const links = linkFinder(given);
  const findCommand: FindCommand = (name) => commandNamed(side.registry, name);
  const outgoing = { names: findPeople, findLink: links, findCommand, fold: detailsFolder(given) };
  const chats = given.chats.map((chat) => {
    const hasShortMenu = PLATFORMS[chat.platform].hasShortMenu(given.config);
    const spell = hasShortMenu ? (text: string): string => spellForShortMenu(text) : undefined;
    const root = commandPrefixAt(chat, given.config);
    const nameOptions =
      PLATFORMS[chat.platform].needsOptionNames &&
      ((line: string): string => withNamedOptions(line, side.registry, root));
    return chatWithPrefix(chat, root, { ...outgoing, nameOptions, spell });
  });
  const lostBackups = async (): Promise<readonly LostBackup[]> => {
    const monitoredBy = [...new Set(Object.values(given.config.pbs).map(({ cluster }) => cluster))];
    if (!spread) await Promise.all(monitoredBy.map((cluster) => poller.loadMemory(cluster)));
    return monitoredBy.flatMap((cluster) => {
      // Only the leader reads the summaries, so an owner goes by its own memory.
      const owned = spread?.memory(cluster);
      return owned ? lostBackupsIn(owned) : seen.lostBackups(cluster);
    });
  };
  const incompleteBackups = async (cluster: string) => {
    if (!spread) await poller.loadMemory(cluster);
    const owned = spread?.memory(cluster);
    return owned ? incompleteBackupsIn(owned) : seen.incompleteBackups(cluster);
  };
  const clusters = withBackupOwners({ ...given, seen: () => ({ ...seen, backupJobs }) })
    .map((connection) => withKnownDamage(connection, { servers: given.config.pbs, lostBackups, incompleteBackups }))
    .map((connection) => ({
      ...connection,
      reader: () => connection.reader((vmid) => recallName(connection.name, vmid)),
    }));
  const recallName = async (cluster: string, vmid: number): Promise<string | undefined> => {
    // After a restart, a command may come before the first poll.
    if (!spread) await poller.loadMemory(cluster);
    return seen.marks(cluster, vmid)?.name;
  };
  const backupJobs = (cluster: string) => monitoredBackupJobs(poller.memory(cluster));
  const parts: BotParts = { ...given, chats, clusters };
  const { config, store, clock, log, onBroken } = parts;
  const findAlertFallback = createFallbackFinder(config);
  const outbox = new Outbox({
    store,
    chats,
    clock,
    log,
    limit: toMs(config.undelivered),
    elsewhere: (key, place, refuses) =>
      findAlertFallback(key, place, refuses) ??
      (refuses?.(place) ? findOutcomeFallback(key, config, store) : undefined),
    waitsForChannel: (key, place) => waitsForChannel(config, key, place),
  });

  const side: RequestPipeline = buildRequestPipeline(parts, outbox, (cluster) => incidents.systems(cluster));
  const { people, messages, requests, notices, readOnly, names, secondFactor, override, offerChecks } = side;
  const spellForShortMenu = shortMenuSpelling(side.registry.menu);
  const downtime = new DowntimeTracker(store, clock);
  const reminders = new Reminders(side);
  const lapses = new ResultRechecks({ ...side, config, store, outbox, clock, log, onBroken });
  const recheck = new LastCheck({
    ...side,
    store,
    clock,
    log,
    closeIfCardIsAhead: (request) => closeIfCardIsAhead(request, { ...parts, messages, outbox }),
  });
  const runnerHooks = makeRunnerHooks(side, recheck, (id) => schedules.changed(id));
  const leader: LeaderSide = {
    ...runnerHooks,
    news: (cluster, news) => incidents.take(cluster, news),
    hostKey: (cluster, changed) => notices.post(cluster, changedKeyNotice(changed)),
    redraw: (cluster) => messages.redraw(cluster),
  };

  const monitoringParts = {
    ...parts,
    clusters: side.clusters,
    pbs: new Map((parts.pbs ?? []).map((connection) => [connection.name, connection])),
    nodes: new Map(parts.ssh.map(({ cluster, reader }) => [cluster, reader])),
  };
  const poller: Poller = new Poller({ ...monitoringParts, onNews: leader.news });
  const ownerParts = {
    ...monitoringParts,
    notices,
    ssh: side.ssh,
    side: runnerHooks,
    leader,
    loadNames: () => names.load(),
  };
  // With `spread`, the owner of each cluster has a poller and a runner for it, and `poller` is not started.
  const spread = config.spread && 'url' in config.store ? new Spread({ ...ownerParts, ...config.store }) : undefined;
  // The leader leaves runs to the owner of their cluster. It ends only those of a cluster that nobody has any more.
  const isLeftToOwner = (cluster: string) => spread !== undefined && !spread.isGone(cluster);
  const runner = new Runner({
    ...side,
    store,
    clock,
    log,
    side: runnerHooks,
    leaves: isLeftToOwner,
    whyHeld: async (plan) => side.changeHold.whyHeld(plan),
    onBroken,
  });
  requests.onApproved = () => void (spread ?? runner).wake();
  requests.onNotRun = (id) => schedules.changed(id);
  const anchors = new AuditAnchors({ config, store, outbox, notices, clock, log });
  messages.onChanged = () => anchors.anchorNow();
  for (const connection of parts.ssh)
    connection.onChangedKey?.((changed) => {
      (spread ?? leader).hostKey(connection.cluster, changed).catch(onBroken);
    });

  const seen: MonitoringFacts = spread?.summaries.seen ?? monitoringFactsFrom(poller);
  side.setups.seenGuest = (cluster, vmid) => {
    const guest = seen.marks(cluster, vmid);
    return guest && { ...guest, isNodeUp: seen.nodesUp(cluster)?.includes(guest.node ?? '') };
  };
  side.setups.seenBackupJobs = backupJobs;
  const incidents: Incidents = makeIncidents(parts, side, outbox, seen);
  const [firstChat] = chats;
  const pagers = new Pagers({
    config,
    store,
    notices,
    clock,
    log,
    ...incidents.forPagers,
    marks: seen.marks,
    // A reader in no channel of ours gets the first card that has a public address.
    findLink: (alert) => links({ alert }, { platform: 'slack', channel: '' }),
    root: firstChat && commandPrefixAt(firstChat, config),
  });
  incidents.pagers = pagers;
  const chatHealth = new ChatHealth({ ...parts, failures: outbox.failures });
  const kept = { entries: (kind: string) => store.keptRecords(kind) };
  const checks = selfChecks({ ...parts, chatHealth, examinePeople: () => examinePeople({ ...parts, people, kept }) });
  const selfMonitor = new SelfMonitor({ ...parts, checks, outbox, onNews: leader.news });
  const leading = () => isConnected() && chatHealth.isHeard && !spread?.stalled.length;
  const checkCount = () => countPolls(spread ?? poller);
  const heartbeat = config.deadMan && new Heartbeat({ ...config.deadMan, clock, log, leading, checkCount });

  const chatParts = { ...side, incidents, log };
  const isStillOffered = async (offer: StoredOffer) =>
    (await incidents.showsOffer(offer)) || (await messages.stillShowsOffer(offer)) || notices.stillShows(offer);
  const selftests = new Selftests({ ...side, log, wished: parts.wished, onBroken });
  const receiver = new ChatReceiver({
    ...chatParts,
    notices: { stillShows: isStillOffered },
    selftests,
    memories: seen,
    aliases: parts.aliases,
    vocabulary: parts.vocabulary,
  });
  const schedules: Schedules = new Schedules({ ...chatParts, outbox, schedules: parts.schedules, onBroken });
  const startCheck = new StartCheck({ ...chatParts, chats, outbox, downtime, anchors, onBroken });

  return {
    parts,
    startCheck,
    outbox,
    receiver,
    requests,
    messages,
    notices,
    names,
    readOnly,
    secondFactor,
    override,
    offerChecks,
    reminders,
    lapses,
    recheck,
    runner,
    downtime,
    anchors,
    leader,
    spread,
    poller,
    incidents,
    pagers,
    heartbeat,
    selfMonitor,
    postLastMessage: (fault: StoreFault) =>
      postLastMessage({ ...parts, adminsOn: (platform) => people.mentionsForRole('admin', platform, []) }, fault),
    selftests,
    schedules,
  };
}

/** What the runner needs from the rest of the bot. */
function makeRunnerHooks(
  { messages, people, planning }: RequestPipeline,
  recheck: LastCheck,
  onRequestChanged: (id: string) => Promise<void>,
): RunnerHooks {
  return {
    lastCheck: (request, steps) => recheck.check(request, steps),
    changed: async (id, line) => {
      if (line !== undefined) return messages.draw(id, line);
      await messages.changed(id);
      await onRequestChanged(id);
    },
    stepEnded: (request, step, lines) => messages.stepEnded(request, step, lines),
    whyNodeMayBeOn: (cluster, off, unseen) => planning.whyNodeMayBeOn(cluster, off, unseen),
    nameOf: (id) => people.nameOf(id),
  };
}

function makeIncidents(
  { config, store, clock, log }: BotParts,
  { people, registry, setups, offerChecks }: RequestPipeline,
  outbox: Outbox,
  seen: MonitoringFacts,
): Incidents {
  return new Incidents({
    config,
    store,
    outbox,
    clock,
    log,
    known: (command) => registry.commands.has(command),
    setups,
    offerChecks,
    adminsOn: (platform) => people.mentionsForRole('admin', platform, []),
    nameOf: (id) => people.nameOf(id),
    ...seen,
  });
}

/** Returns undefined if no cluster is monitored here. */
function countPolls(monitoring: Spread | Poller): number | undefined {
  const counts = [...monitoring.counts().values()];
  if (counts.length === 0) return undefined;
  return counts.reduce((sum, { looks }) => sum + looks, 0);
}
