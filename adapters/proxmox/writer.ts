import { asText } from '../../src/core/basics/json.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { CallResult, ClusterWriter, ProbeAnswer, StepTrace, TaskResult } from '../../src/core/cluster/cluster.ts';
import { Failed, fail, failure, unlessFailed } from '../../src/core/failure.ts';
import { type ApiCall, type Effect, isApiCall, type Probe } from '../../src/core/plans/plan.ts';
import {
  BackupConfigAnswer,
  PermissionsAnswer,
  StorageContentAnswer,
} from '../../src/core/pve/answers/for-commands.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { parseArchivedConfig, withArchivedNotes } from '../../src/core/pve/archived-guest.ts';
import { hasMarker } from '../../src/core/pve/guest-config.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { asCode, cardText, cardTextAsString } from '../../src/core/text/card-text.ts';
import { changeBackupJobMembers } from './backup-job-members.ts';
import type { ProxmoxClient } from './client.ts';
import { grantHint } from './errors.ts';
import { fetchAnswer } from './fetch-answer.ts';
import { parsePermissionError, privilegesByPathFrom } from './missing-privileges.ts';
import { probeCluster } from './probe.ts';
import { replaceGuestSetting } from './replace-settings.ts';
import { followTask, type TaskPolling } from './tasks.ts';

const WITHOUT_TASK = /\/schedule_now$|^\/nodes\/[^/]+\/(status|tasks\/[^/]+)$/;

/** Only this class changes a cluster. It remembers nothing: answers, tasks and probes say what happened. */
export class ProxmoxWriter implements ClusterWriter {
  readonly name: string;
  readonly #client: ProxmoxClient;
  readonly #clock: Clock;
  readonly #patience: TaskPolling;

  constructor(client: ProxmoxClient, clock: Clock, patience: TaskPolling) {
    this.name = client.name;
    this.#client = client;
    this.#clock = clock;
    this.#patience = patience;
  }

  /**
   * Success without a UPID is normal: most PUT and DELETE answer null. But what we POST or DELETE below a node is the
   * work of a task, except for `schedule_now`, the power of the node and the stop of a task. Without its UPID nobody
   * knows whether that task has ended, so the call is in doubt.
   */
  async send(call: Effect): Promise<CallResult> {
    if (!isApiCall(call)) throw notAnApiCallError(this.name);
    if (call.members) return changeBackupJobMembers(this.#client, call, call.members);
    if (call.replaces) return replaceGuestSetting(this.#client, call, call.replaces);
    const complete = await this.#withMarkedBackup(await this.#withNotes(call));
    if (!complete) return { already: true };
    const { data } = await this.#client.send(complete);
    if (readUpid(data)) return { upid: data as string };
    if (data === 'OK' && call.path.endsWith('/vzdump')) failAsNotBackedUp(this.name, call);
    if (call.method !== 'PUT' && call.path.startsWith('/nodes/') && !WITHOUT_TASK.test(call.path)) {
      fail('in-doubt', {
        what: `${this.name}: ${call.method} ${call.path} was accepted`,
        why: 'the answer does not name the task that does it',
        next: cardText`see what became of it: ${asCode('{root}task list')}`,
        sent: 'unknown',
      });
    }
    return {};
  }

  async #withNotes({ notesFrom, ...call }: ApiCall): Promise<ApiCall> {
    if (!notesFrom) return call;
    const read = apiReads.backupConfig(notesFrom.node, notesFrom.volid);
    const file = await fetchAnswer(this.#client, read, BackupConfigAnswer).catch((error: unknown) => {
      throw error instanceof Failed ? new Failed({ ...error.failure, sent: 'no' }) : error;
    });
    const description = withArchivedNotes(asText(call.params['description']), parseArchivedConfig(file).notes);
    return { ...call, params: { ...call.params, description } };
  }

  /** Resolves undefined if the backup's protection is as wanted. During a verification, the call would be refused. */
  async #withMarkedBackup({ markedBackup, ...call }: ApiCall): Promise<ApiCall | undefined> {
    if (!markedBackup) return call;
    const { node, storage, vmid, marker } = markedBackup;
    const rows = await fetchAnswer(this.#client, apiReads.backups(node, storage, vmid), StorageContentAnswer);
    const found = rows.find(({ notes }) => hasMarker(notes, marker));
    if (found && Number(found.protected) === call.params['protected']) return undefined;
    if (found) return { ...call, path: call.path + apiPath(found.volid) };
    return fail('not-found', {
      what: `${this.name}: no backup was changed`,
      why: `${storage} lists no backup of this run`,
      next: 'check its backups in Proxmox',
      sent: 'no',
    });
  }

  async followTask(upid: string, onLog?: (line: string, isFromBot?: boolean) => void): Promise<TaskResult> {
    const end = await followTask(this.#client, this.#clock, this.#patience, upid, onLog);
    // Some rights are checked only in the task, such as those for the bridges that a backup names.
    const right = parsePermissionError(end.exit);
    if (right?.path === undefined) return end;
    const read = apiReads.permissions();
    const rights = await unlessFailed(() => fetchAnswer(this.#client, read, PermissionsAnswer));
    const next = grantHint(right, { ...this.#client.attempt(read), held: rights && privilegesByPathFrom(rights) });
    return { ...end, cause: [...(end.cause ?? []), `Next: ${cardTextAsString(next)}`] };
  }

  probe(wanted: Probe, trace: StepTrace): Promise<ProbeAnswer> {
    return probeCluster(this.#client, this.#clock, wanted, trace);
  }
}

/** vzdump answers `OK` and no task when no guest of the list is on that node; nothing was done. */
function failAsNotBackedUp(cluster: string, { path, params }: ApiCall): never {
  return fail('refused', {
    what: `${cluster}: nothing was backed up`,
    why: `guest ${asText(params['vmid'])} is not on ${path.split('/')[2] ?? 'its node'} any more`,
    next: 'ask again: the plan then names the node it is on now',
    sent: 'refused',
  });
}

function notAnApiCallError(cluster: string): Failed {
  return new Failed(
    failure('internal', {
      what: `${cluster}: nothing was sent`,
      why: 'the API cannot do this: it is work for a node or the store',
      next: 'please report this',
      sent: 'no',
    }),
  );
}
