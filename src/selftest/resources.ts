import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { Backup, ClusterReader, GuestDetail } from '../core/cluster/cluster.ts';
import { fail } from '../core/failure.ts';
import type { JumpKey, NodeReader } from '../core/node-program/nodes.ts';
import { fillPlaceholders, RUN_MARKER } from '../core/plans/plan.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { hasMarker } from '../core/pve/guest-config.ts';
import { GRANT_RECORDS, type Grant, grantSchema, readRecords, storedRecords } from '../core/store/kept-records.ts';
import { openClusterReader, type SelftestParts } from './parts.ts';
import type { SelftestProgress, SelftestStepName } from './progress.ts';

/**
 * Reads what a selftest has made, for the length of one check. A thing belongs to the selftest if it carries the
 * marker of the run that made it, never because of its vmid.
 */
export class SelftestResources {
  readonly reader: ClusterReader;
  readonly nodes: NodeReader;
  readonly #progress: Pick<SelftestProgress, 'runs' | 'site'>;
  readonly #parts: SelftestParts;

  constructor(progress: Pick<SelftestProgress, 'runs' | 'site'>, parts: SelftestParts) {
    this.#progress = progress;
    this.#parts = parts;
    this.reader = openClusterReader(parts, progress.site.cluster);
    this.nodes = parts.planning.nodes(progress.site.cluster);
  }

  /** The request of a step, once its run has begun. */
  async run(step: SelftestStepName): Promise<RequestRecord | undefined> {
    const id = this.#progress.runs[step];
    if (id === undefined) return undefined;
    const request = await this.#parts.store.request(id);
    return request?.startedAt === undefined ? undefined : request;
  }

  isMarked(step: SelftestStepName, text: string | undefined): boolean {
    const run = this.#progress.runs[step];
    return run !== undefined && hasMarker(text, fillPlaceholders(RUN_MARKER, { run }));
  }

  async vmid(step: 'create' | 'restore'): Promise<number | undefined> {
    const run = await this.run(step);
    return run && changesOfPlan(run.plan).find((change) => change.kind === 'create')?.vmid;
  }

  /** Returns undefined if the guest is gone or another guest has its vmid. Throws Failed while that is unknown. */
  async guest(step: 'create' | 'restore'): Promise<GuestDetail | undefined> {
    const vmid = await this.vmid(step);
    if (vmid === undefined || (await this.reader.vmidFree(vmid))) return undefined;
    const listed = (await this.reader.guests()).find((guest) => guest.vmid === vmid);
    if (!listed)
      fail('unavailable', {
        what: `Guest ${vmid} was not found`,
        why: `the number ${vmid} is taken, but no such guest is listed`,
        next: '',
      });
    const detail = await this.reader.guestDetail(listed);
    return this.isMarked(step, detail.description) ? detail : undefined;
  }

  async container(): Promise<GuestDetail> {
    const container = await this.guest('create');
    if (container) return container;
    return fail('changed', {
      what: 'The container was not found',
      why: 'the container of the selftest is gone',
      next: '',
    });
  }

  async backup(): Promise<(Backup & { readonly node: string }) | undefined> {
    const probe = (await this.run('backup'))?.plan.steps[0]?.probe;
    if (probe?.kind !== 'backup-made') return undefined;
    const stored = await this.reader.storedBackups(probe.node, probe.storage);
    const backup = stored.find(({ notes, vmid }) => vmid === probe.vmid && this.isMarked('backup', notes));
    return backup && { ...backup, node: probe.node };
  }

  async grant(): Promise<Grant | undefined> {
    const grants = await readRecords(storedRecords(this.#parts.store), GRANT_RECORDS, grantSchema);
    return grants.find(({ id }) => id === this.#progress.runs.grant);
  }

  /** The keys that the selftest's grant has put into that container. */
  async keysIn({ node, vmid }: GuestDetail): Promise<readonly JumpKey[]> {
    const users = await this.nodes.users(node, vmid);
    return users.flatMap(({ keys }) => keys).filter(({ marker }) => this.isMarked('grant', marker));
  }

  /** The keys that the selftest's grant has put on the jump host. */
  async jumpKeys(): Promise<readonly JumpKey[]> {
    const { jump } = this.#parts.planning.defaults(this.reader.name).ssh;
    const run = await this.run('grant');
    if (!jump || !run || !changesOfPlan(run.plan).some(({ kind }) => kind === 'jump-keys')) return [];
    const keys = await this.nodes.jumpKeys(jump.node, jump.account);
    return keys.filter(({ marker }) => this.isMarked('grant', marker));
  }
}
