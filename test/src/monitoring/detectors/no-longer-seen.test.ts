import { describe, expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import { DetectorDriver } from '../detector-driver.ts';
import { lines } from '../vzdump-lines.ts';

/** An alert about a guest that goes away, or is no longer looked at, ends as no longer seen and never as resolved. */

const NOW = 1_795_000_000;
const node = { type: 'node', node: 'ovh1', status: 'online' };
const other = { type: 'lxc', vmid: 100, node: 'ovh1', name: 'dns', status: 'running' };

class Erp {
  readonly watch = new DetectorDriver();
  at = NOW;

  /** Some looks, a minute apart. Without a row the VM is gone. */
  is(row: object | undefined, looks = 4): void {
    const erp = row ? [{ type: 'qemu', vmid: 201, node: 'ovh1', name: 'erp', status: 'running', ...row }] : [];
    for (let n = 0; n < looks; n += 1) {
      this.at += 60;
      this.sees('/cluster/resources', [node, other, ...erp]);
      this.watch.waits(this.at);
    }
  }

  sees(endpoint: string, data: unknown): void {
    this.watch.sees(endpoint, data, this.at);
  }

  history(incident: string): string[] {
    const said = ({ phase, unseen, text }: News) => (unseen ? `unseen: ${text.split('\n')[0]!}` : phase);
    return this.watch.news.filter((one) => one.incident === incident).map(said);
  }
}

test.each([
  [undefined, '201, which was removed from ovh1'],
  [{ status: 'stopped', template: 1 }, '201 erp, which is a template now'],
])('a guest that is down and becomes %o', (row, words) => {
  const erp = new Erp();
  erp.is({});
  erp.is({ status: 'stopped' }, 1);
  erp.sees('/nodes/ovh1/qemu/201/config', { onboot: 1 });
  erp.is({ status: 'stopped' });
  erp.is({ status: 'unknown' });
  erp.is({ status: 'paused' });
  erp.is(row);
  expect(erp.history('guest/201')).toEqual(['opens', `unseen: ${words}`]);
});

test.each([
  [undefined, '201, which was removed'],
  [{ status: 'stopped' }, 'halted VM 201 erp, which is stopped now'],
])('a halted VM that becomes %o', (row, words) => {
  const erp = new Erp();
  erp.is({ status: 'io-error' });
  erp.is({ status: 'paused' });
  erp.is(row);
  expect(erp.history('guest/201/halted')).toEqual(['opens', `unseen: ${words}`]);
});

describe('a VM that its backup left frozen', () => {
  function backUp(erp: Erp, ...said: string[]): void {
    const upid = `UPID:ovh1:0019BF7F:0D94BA38:${erp.at.toString(16).toUpperCase()}:vzdump::root@pam:`;
    const task = { upid, starttime: erp.at, endtime: erp.at + 60, type: 'vzdump', status: 'OK' };
    erp.at += 70;
    erp.sees('/cluster/tasks', [task]);
    const log = ['INFO: Starting Backup of VM 201 (qemu)', ...said, 'INFO: Finished Backup of VM 201 (00:00:41)'];
    erp.sees(`/nodes/ovh1/tasks/${encodeURIComponent(upid)}/log?start=0&limit=500`, lines(...log, 'TASK OK'));
  }

  test.each([
    ['is stopped', (erp: Erp) => erp.is({ status: 'stopped' }), '201 erp, which was stopped'],
    ['is removed', (erp: Erp) => erp.is(undefined), '201, which was removed'],
    ['is backed up without its agent', (erp: Erp) => backUp(erp), 'whether 201 erp hangs'],
  ])('and that %s', (_, happens, words) => {
    const erp = new Erp();
    erp.is({});
    backUp(erp, "ERROR: VM 201 qmp command 'guest-fsfreeze-thaw' failed - got timeout");
    erp.is({});
    happens(erp);
    expect(erp.history('guest/201/frozen')).toEqual(['opens', `unseen: ${words}`]);
  });
});

describe('a backup that is too old', () => {
  const job = { id: 'nightly', storage: 'nas', vmid: '100,201', enabled: 1, schedule: '02:00' };
  const archive = (vmid: number, ctime: number) => ({ volid: `nas:backup/${vmid}/${ctime}`, vmid, ctime });

  test.each([
    ['is removed', undefined, job, '201'],
    ['leaves its job', {}, { ...job, vmid: '100' }, '201 erp'],
    ['has its job disabled', {}, { ...job, enabled: 0 }, '201 erp'],
  ])('of a guest that %s', (_, row, later, name) => {
    const erp = new Erp();
    erp.is({}, 1);
    erp.sees('/cluster/backup', [job]);
    erp.sees('/nodes/ovh1/storage/nas/content?content=backup', [archive(100, NOW - HOUR), archive(201, NOW - 9 * DAY)]);
    erp.is({});
    erp.sees('/cluster/backup', [later]);
    erp.is(row);
    expect(erp.history('backup-age')).toEqual(['opens', `unseen: old backups of ${name}`]);
  });
});
