import { found, isOver, noDamage, settle } from './damage.ts';
import { type Damage, type Kept, keyOf, type Run, type Trouble, troublesIn } from './memory.ts';
import { badNews, damageOver, gistOf, goodNews, type Untold, unseenNews } from './news.ts';
import type { PbsLog } from './task-log.ts';

/** Which alert a run opens, goes on with or ends. Each job has its own, and only that job ends it. */

/** Seconds between the end of a task and its mail. */
const SAME = 180;
const HEARD = 100;
/** Logs that are waited for at once. */
const LOGS = 20;

/** `runs`: in the order in which they ended. */
export function seeRuns(memory: Kept, runs: readonly Run[]): Untold[] {
  for (const run of runs) if (run.good && !run.isUnscheduled) memory.worked[keyOf(run)] = run.startedAt ?? run.at;
  return runs.flatMap((run) => {
    const isRepeat = wasHeard(memory, run);
    const news = run.good ? worked(memory, run) : failed(memory, run);
    return isRepeat ? news.filter(({ phase }) => phase === 'ends') : news;
  });
}

function wasHeard(memory: Kept, run: Run): boolean {
  const { server, datastore, work, id, good, at } = run;
  const isMail = run.upid === undefined;
  const key = `pbs/${datastore}/${work}/${work === 'prune' ? '' : id}`;
  const isSame = (one: Kept['heard'][number]) =>
    one.key === key && one.server === server && one.good === good && Math.abs(one.at - at) <= SAME;
  // Two tasks are two runs. So are the mails of two prune jobs, which the key does not tell apart.
  const isKnown = memory.heard.some((one) => isSame(one) && (one.isMail !== isMail || (isMail && one.at === at)));
  memory.heard = [...memory.heard.slice(1 - HEARD), { key, at, good, server, isMail }];
  const isOwn = run.good || troubleOf(memory, run) !== undefined;
  return isKnown && isOwn;
}

function troubleOf(memory: Kept, run: Run): Trouble | undefined {
  const alike = troublesIn(memory, run).filter((one) => one.run.work === run.work);
  const own = alike.find((one) => one.run.id === run.id);
  if (own || run.work !== 'prune' || run.isUnscheduled) return own;
  // The task of a prune job names its namespace and the mail its job, so that only their time joins the two.
  const isOther = (one: Run) => (one.upid === undefined) !== (run.upid === undefined) && !one.isUnscheduled;
  return alike.find(
    (one) =>
      (run.name !== undefined && one.names.includes(run.name)) ||
      (!run.good && isOther(one.run) && Math.abs(one.run.at - run.at) <= SAME),
  );
}

function failed(memory: Kept, run: Run): Untold[] {
  const hasWorkedSince = (memory.worked[keyOf(run)] ?? 0) >= run.at;
  if (hasWorkedSince && !run.damaged) return [];
  const known = troubleOf(memory, run);
  const trouble = known ?? { incident: keyOf(run), run, isFailing: false, names: [] };
  if (!known) memory.troubles.push(trouble);
  if (run.at >= trouble.run.at || (run.upid && !trouble.run.upid)) {
    if (hasNewReason(trouble.run, run)) trouble.newReason = gistOf(run);
    const { id, facts } = trouble.run;
    // Only the task of a prune job names its namespace.
    const namespace: Run['facts'] = facts.namespace ? { namespace: facts.namespace } : {};
    trouble.run = run.upid ? run : { ...run, id, facts: { ...run.facts, ...namespace } };
    trouble.isFailing = !run.damaged;
    delete trouble.groups;
  }
  if (run.name && !trouble.names.includes(run.name)) trouble.names.push(run.name);
  if (run.damaged) {
    trouble.damage ??= noDamage();
    found(trouble.damage, run.upid ?? 'mail', run.damaged);
    if (run.lacksNamespace) found(trouble.damage, run.damaged[0] ?? run.upid!, []);
    memory.answered = {};
  }
  if (run.work !== 'gc' && run.work !== 'tape-backup') readLater(memory, run);
  return [badNews(trouble, known ? 'goes-on' : 'opens')];
}

/** The task and the mail of one run may word its reason differently. */
function hasNewReason(before: Run, run: Run): boolean {
  const isSameRun = (before.upid === undefined) !== (run.upid === undefined) && Math.abs(before.at - run.at) <= SAME;
  if (isSameRun || run.damaged || !before.reason || !run.reason) return false;
  return gistOf(before) !== gistOf(run);
}

function worked(memory: Kept, run: Run): Untold[] {
  const proven = run.work === 'verify' ? verified(memory, run) : [];
  const trouble = troubleOf(memory, run);
  // What ran at the same time as the failure is another job.
  if (!trouble?.isFailing || (run.startedAt ?? run.at) < trouble.run.at) return [goodNews(run), ...proven];
  if (trouble.names.length > 0 && run.name === undefined) {
    readLater(memory, run);
    return [goodNews(run)];
  }
  return [...proven, ...(worksAgain(memory, trouble, run) ?? [goodNews(run)])];
}

/** Any verification may have changed the state of a damaged backup, so that the lists are due at once. */
function verified(memory: Kept, run: Run): Untold[] {
  if (!troublesIn(memory, run).some(({ damage }) => damage)) return [];
  memory.answered = {};
  if (run.isUnscheduled && !run.passed) readLater(memory, run);
  return changeDamage(memory, run, run.at, (damage) => {
    settle(damage, 'passed', (one) => one === run.passed);
    damage.unnamed = damage.unnamed.filter((one) => one !== run.passed);
  });
}

/** Undefined while something else keeps the alert open. */
function worksAgain(memory: Kept, trouble: Trouble, run: Run): Untold[] | undefined {
  trouble.names = trouble.names.filter((one) => one !== run.name);
  if (trouble.names.length > 0) return undefined;
  trouble.isFailing = false;
  if (trouble.damage) return undefined;
  close(memory, trouble);
  return [goodNews(run, trouble.incident)];
}

function readLater(memory: Kept, run: Run): void {
  if (run.upid) memory.unread = Object.fromEntries([...Object.entries(memory.unread), [run.upid, run]].slice(-LOGS));
}

/** The log of a run that was waited for. */
export function seeLog(memory: Kept, run: Run, log: PbsLog): Untold[] {
  const trouble = troubleOf(memory, run);
  if (!trouble) return [];
  if (run.good) {
    const isOwn = trouble.isFailing && log.name !== undefined && (run.startedAt ?? run.at) >= trouble.run.at;
    return (isOwn && worksAgain(memory, trouble, { ...run, name: log.name })) || [];
  }
  return changed(memory, trouble, run.at, () => {
    if (log.name && !trouble.names.includes(log.name)) trouble.names.push(log.name);
    if (log.damaged.length > 0 || (log.hasDamage && !run.damaged)) {
      trouble.damage ??= noDamage();
      found(trouble.damage, run.upid!, log.damaged);
    }
    if (run.upid !== trouble.run.upid) return;
    if (log.name && !run.isUnscheduled) trouble.run = { ...trouble.run, name: log.name };
    if (log.way) trouble.way = log.way;
    trouble.groups = log.groups;
  });
}

/** Applies what was learnt of a datastore to all damage in it. */
export function changeDamage(
  memory: Kept,
  place: Pick<Run, 'server' | 'datastore'>,
  at: number,
  change: (damage: Damage) => void,
): Untold[] {
  return troublesIn(memory, place).flatMap((trouble) => {
    const { damage } = trouble;
    return damage ? changed(memory, trouble, at, () => change(damage)) : [];
  });
}

/** The news of a change, if it makes one. */
function changed(memory: Kept, trouble: Trouble, at: number, change: () => void): Untold[] {
  const before = JSON.stringify(badNews(trouble, 'goes-on'));
  change();
  if (trouble.damage && isOver(trouble.damage)) {
    if (!trouble.isFailing) {
      close(memory, trouble);
      return [damageOver(trouble, at)];
    }
    delete trouble.damage;
  }
  const news = badNews(trouble, 'goes-on');
  return JSON.stringify(news) === before ? [] : [news];
}

/** Ends without proof those for which there is a reason. */
export function lose(memory: Kept, at: number, reasonOf: (trouble: Trouble) => string | undefined): Untold[] {
  return memory.troubles.flatMap((trouble) => {
    const why = reasonOf(trouble);
    if (why === undefined) return [];
    close(memory, trouble);
    return [unseenNews(trouble, at, why)];
  });
}

function close(memory: Kept, trouble: Trouble): void {
  memory.troubles = memory.troubles.filter((one) => one !== trouble);
}

/** Earlier releases kept one alert for each datastore and work, and no server. It is that of the job that failed last. */
export function adopt(memory: Kept, server: string, datastore: string): void {
  for (const incident of memory.open.filter((one) => one.startsWith(`pbs/${datastore}/`))) {
    const work = incident.split('/')[2] as Run['work'];
    const last = memory.heard.findLast(({ key, good }) => !good && key.startsWith(`${incident}/`));
    const id = last?.key.slice(incident.length + 1) ?? '';
    const run: Run = { server, datastore, work, id, good: false, at: last?.at ?? 0, facts: {} };
    const damage = work === 'verify' ? { damage: { ...noDamage(), unnamed: [incident] } } : {};
    const hasNoJob = id === '' && work !== 'gc' && work !== 'prune';
    memory.troubles.push({
      incident,
      run: hasNoJob ? { ...run, isUnscheduled: true } : run,
      isFailing: work !== 'verify',
      names: [],
      ...damage,
    });
    memory.open = memory.open.filter((one) => one !== incident);
  }
}
