import { test } from 'vitest';
import { startsAtBootCheck } from '../../../handlers/checks/starts-at-boot.ts';
import { guest, underHa } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { reboot } from './sample-changes.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['names a stopped guest with Start at boot, and no running one', reboot(), [risk('starts-at-boot', null, 'boots: 110 metabase (', '[110]')]],
  ['says nothing without that setting', reboot(), NOTHING, guest(110, { onboot: false })],
  ['says nothing of a guest of HA, which the boot leaves alone', reboot(), NOTHING, underHa(110, { requested: 'stopped' })],
])('the check starts-at-boot %s', (_name, ...row) => expectFindings(startsAtBootCheck, ...row));
