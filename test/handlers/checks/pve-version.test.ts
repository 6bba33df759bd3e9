import { test } from 'vitest';
import { pveVersionCheck } from '../../../handlers/checks/pve-version.ts';
import { world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused } from './findings.ts';
import { other, start } from './sample-changes.ts';

const version = (major: number) => world({ version: { major, minor: 4, text: `${major}.4` } });

test.each<Row>([
  ['refuses version 7', start(), refused('conflict', 'this is 7.4'), version(7)],
  ['takes version 8', start(), NOTHING, version(8)],
  ['lets a change pass that needs no quorum', other({ skips: { quorum: 'why' } }), NOTHING, version(7)],
])('the check pve-version %s', (_name, ...row) => expectFindings(pveVersionCheck, ...row));
