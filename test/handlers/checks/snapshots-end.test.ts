import { test } from 'vitest';
import { snapshotsEndCheck } from '../../../handlers/checks/snapshots-end.ts';
import { storage, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { addDisk, attachDisk, moveDisk } from './sample-changes.ts';

const ofType = (type: string, parts = {}) => storage('tank', { type, ...parts });
const onTank = { storage: 'tank' };
const ofVm = { vmid: 200, disk: 'scsi1', storage: 'tank' };
const tpm = moveDisk({ ...ofVm, disk: 'tpmstate0' });
const version = (major: number, minor: number) => world({ version: { major, minor, text: '' } });
const ENDS_FOR_VM = [risk('ends-snapshots', 200)];

test.each<Row>([
  ['says nothing of ZFS', addDisk(), NOTHING],
  ['warns of a disk of a container in a folder', addDisk(onTank), [risk('ends-snapshots', 103, 'mp0', 'tank')]],
  ['says nothing where it has none today either', addDisk(onTank), NOTHING, world({ unable: [103] })],
  ['knows that a VM gets qcow2 in a folder', addDisk(ofVm), NOTHING],
  ['warns of a disk of a VM on plain LVM', moveDisk(ofVm), ENDS_FOR_VM, ofType('lvm')],
  ['knows that LVM with volume chains takes qcow2', moveDisk(ofVm), NOTHING, ofType('lvm', { hasVolumeChains: true })],
  ['lets a qcow2 file be attached', attachDisk({ ...ofVm, volid: 'tank:200/vm-200-disk-1.qcow2' }), NOTHING],
  ['warns of a raw file that is attached', attachDisk({ ...ofVm, volid: 'tank:200/vm-200-disk-1.raw' }), ENDS_FOR_VM],
  ['knows that a TPM state is raw on 8.4', tpm, ENDS_FOR_VM, version(8, 4)],
  ['knows that a TPM state is raw on 9.0', tpm, ENDS_FOR_VM, version(9, 0)],
  ['knows that a TPM state is qcow2 on 9.1', tpm, NOTHING, version(9, 1)],
  ['knows that a TPM state is qcow2 on 10.0', tpm, NOTHING, version(10, 0)],
  ['knows that other disks are qcow2 on 8.4', moveDisk(ofVm), NOTHING, version(8, 4)],
  ['leaves an unknown storage to another check', addDisk({ storage: 'none' }), NOTHING],
  ['says nothing of a guest that is not listed', addDisk({ ...onTank, vmid: 999 }), NOTHING],
  ['knows that a TPM state is qcow2 on 9.2', tpm, NOTHING, version(9, 2)],
])('the check snapshots-end %s', (_name, changes, finds, ...given) =>
  expectFindings(snapshotsEndCheck, changes, finds, ofType('dir'), ...given),
);
