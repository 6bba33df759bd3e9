import { BACKUP_TEST, CLEAN_UP_STEPS, COPY_STOPPED, copyOfTest } from '../../core/backups/restore-tests/verdict.ts';
import { ARCHIVE_DAMAGED, INTERRUPTED } from '../../core/backups/unpack-failures.ts';
import { asText } from '../../core/basics/json.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import type { CurrentGuest, GuestLocation } from '../../core/cluster/guest-lookup.ts';
import { configAtNextStart } from '../../core/cluster/guest-settings.ts';
import { Failed, unlessFailed } from '../../core/failure.ts';
import { isApiCall, type PlannedStep } from '../../core/plans/plan.ts';
import { mayBeDisk } from '../../core/pve/content-types.ts';
import { parseGuestSetup } from '../../core/pve/guest-config.ts';
import { cardText, cardTextAsString, commandText } from '../../core/text/card-text.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import type { RunUndo } from './undo.ts';

/** After this time a test stops waiting for the node of its copy, and its card gives the lines for root. */
const LONGEST_WAIT_MS = toMs(7 * DAY);

const NO_VERDICT = 'That says nothing about the backup. Test it again.';

/** The copy cannot be removed yet. The run stays in its undo, and the runner takes it up again later. */
export class RemovalPutOff extends Error {}

/**
 * The copy of a backup test is disposable, so a test settles itself: it never ends in doubt, and removes its copy however
 * long the bot or the node was away.
 */
export class TestCopyCleanup {
  readonly #place: GuestLocation;
  readonly #context: RunContext;
  readonly #journal: RunJournal;

  static of(context: RunContext, journal: RunJournal): TestCopyCleanup | undefined {
    const place = context.request.command === BACKUP_TEST ? copyOfTest(context.request) : undefined;
    return place && new TestCopyCleanup(place, context, journal);
  }

  private constructor({ node, type, vmid }: GuestLocation, context: RunContext, journal: RunJournal) {
    this.#place = { node, type, vmid };
    this.#context = context;
    this.#journal = journal;
  }

  #find(): Promise<CurrentGuest | undefined> {
    return unlessFailed(() => this.#context.guestLookup.find(this.#place));
  }

  /** Says why the step that stops or removes the copy must not begin, if so. */
  async objectionTo({ name }: PlannedStep): Promise<string | undefined> {
    const copy = CLEAN_UP_STEPS.includes(name) ? await this.#find() : undefined;
    if (copy && this.#wasConnected(copy)) return 'somebody has connected the copy to a network';
    return name === 'stop' && copy?.status === 'stopped' ? 'the copy no longer runs' : undefined;
  }

  /** A container that gets a new identity has the cards of its original until the step `network` has run. */
  #wasConnected({ settings }: CurrentGuest): boolean {
    const setUp = this.#journal.currentSteps.filter(([, { name }]) => name === 'restore' || name === 'network');
    if (setUp.some(([n]) => this.#journal.row(n)?.state !== 'done')) return false;
    return parseGuestSetup(configAtNextStart(settings)).networks.some(({ linkDown }) => !linkDown);
  }

  /**
   * Before the undo stops the copy, this writes to the failed step whether something else got in the test's way, or the
   * copy has stopped by itself. Resolves the note of the run, with a line about that.
   */
  async explainFailure(note: string): Promise<string> {
    const row = this.#journal.stepRows.find(({ state }) => state === 'failed' || state === 'in-doubt');
    const isOfCleanUp = row?.name === 'destroy' || (row?.name === 'stop' && row.sent > 0);
    if (!row || isOfCleanUp || row.result === ARCHIVE_DAMAGED) return note;
    if (row.state === 'in-doubt' || row.result === INTERRUPTED) return `${note}\n${NO_VERDICT}`;
    const disturbance = await this.#journal.probe({ kind: 'guest-undisturbed', ...this.#place });
    const copy = await this.#find();
    // A job that backs the copy up locks it, and may stop it.
    const byJob = copy?.lock === 'backup' ? 'a backup job has locked the copy' : undefined;
    const interruption = disturbance.state === 'done' ? byJob : disturbance.evidence;
    if (interruption !== undefined) {
      await this.#journal.write({ ...row, result: INTERRUPTED }, 'noted');
      return `The test was interrupted: ${interruption}\n${note}\n${NO_VERDICT}`;
    }
    if (!this.#journal.isDone('start') || copy?.status !== 'stopped') return note;
    await this.#journal.write({ ...row, result: COPY_STOPPED }, 'noted');
    return `The copy has stopped by itself\n${note}`;
  }

  /** Resolves lines about what is still there. Throws RemovalPutOff while it is worth another try. */
  async remove(undoing: RunUndo): Promise<readonly string[]> {
    if (!this.#journal.row(0)?.sent) return [];
    // Whatever such a step has done goes with the copy.
    for (const row of this.#journal.stepRows.filter(({ state }) => state === 'in-doubt'))
      await this.#journal.write(
        { ...row, state: 'failed', result: row.name === 'stop' ? row.result : INTERRUPTED },
        'noted',
      );
    await this.#putOffIfInTheWay();
    const copy = await this.#find();
    if (copy && this.#wasConnected(copy) && !(await undoing.whyNotOurs({ probe: this.#goneProbe })))
      return [
        `The copy ${copy.vmid} stays, since somebody has connected it to a network.`,
        'Next: disconnect or stop it, since it may have the address of its original. Destroy it when nobody needs it.',
      ];
    await this.#forgetFailedUndoCalls();
    const skipped = this.#journal.isDone('stop') ? ['start', ...CLEAN_UP_STEPS] : CLEAN_UP_STEPS;
    const left = await undoing.undoAll(this.#journal.currentSteps.filter(([, { name }]) => !skipped.includes(name)));
    if (left.length === 0) return this.#describeStrayDisks();
    await this.#putOffIfInTheWay();
    return left;
  }

  get #goneProbe(): PlannedStep['probe'] {
    return { kind: 'guest-gone', ...this.#place, identity: '' };
  }

  async #putOffIfInTheWay(): Promise<void> {
    const { parts, request } = this.#context;
    if (parts.clock.now() - (request.startedAt ?? 0) > LONGEST_WAIT_MS) return;
    const why = await this.#whatIsInTheWay();
    if (why !== undefined) throw new RemovalPutOff(`waiting to remove the copy ${this.#place.vmid}: ${why}`);
  }

  async #whatIsInTheWay(): Promise<string | undefined> {
    const { guestLookup, parts, request } = this.#context;
    try {
      const membership = await parts.clusters.get(request.cluster)?.reader().membership();
      if (membership?.quorate === false) return 'the cluster has no quorum';
      await guestLookup.find(this.#place);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return error.why;
    }
    const row = this.#journal.row(0);
    if (row?.state === 'done' || row?.state === 'undone') return undefined;
    const restore = await this.#journal.probe({ kind: 'guest-restored', ...this.#place }, row);
    return restore.state === 'running' ? restore.evidence : undefined;
  }

  /** Such a call is begun anew, with all its checks of whose guest it is. */
  async #forgetFailedUndoCalls(): Promise<void> {
    const undoRows = this.#journal.rows.filter((row) => !this.#journal.stepRows.includes(row));
    for (const { n, name, request, says, state } of undoRows)
      if (state === 'failed' || state === 'in-doubt')
        await this.#journal.write(
          { request, n, name, says, state: 'pending', note: '', sent: 0, ours: false },
          'noted',
        );
  }

  /** The disks that a killed restore was writing are in no config, and nothing proves whose they are. */
  async #describeStrayDisks(): Promise<readonly string[]> {
    const { parts, request } = this.#context;
    const call = request.plan.steps[0]?.call;
    if (this.#journal.row(0)?.ours || !call || !isApiCall(call) || (await this.#find())) return [];
    const { node, vmid } = this.#place;
    const storage = asText(call.params['storage']);
    const reader = parts.clusters.get(request.cluster)?.reader();
    const volumes = await unlessFailed(async () => reader?.contents(node, storage));
    const disks = volumes?.filter((volume) => volume.vmid === vmid && mayBeDisk(volume)).map(({ volid }) => volid);
    if (!disks?.length) return [];
    return [
      `The copy is gone, but ${disks.join(', ')} still has its number, probably from the interrupted restore.`,
      cardTextAsString(cardText`Next: check whose it is: ${commandText('storage space', { node, storage })}`),
    ];
  }
}
