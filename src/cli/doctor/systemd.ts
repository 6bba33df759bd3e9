import { readFileSync } from 'node:fs';
import type { Config } from '../../config/schema.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { serviceWithConfig } from '../systemd/installed.ts';
import { SERVICE_NAME, servicePlaces } from '../systemd/places.ts';
import { trySystemCommand } from '../systemd/system-commands.ts';
import { anchorLines } from '../systemd/unit-text.ts';
import { type DoctorCheck, okFinding, warningFinding } from './run-and-print.ts';

const ABOUT = 'service';

/** Root at a terminal can write everywhere, so the other checks do not show what the unit forbids. */
export function systemdChecks(file: string, config: Config): DoctorCheck[] {
  const service = serviceWithConfig(file);
  if (!service) return [];
  const anchor = service.isWrittenByInit ? config.audit.anchor.file : undefined;
  return [{ about: ABOUT, look: async () => [runningFinding(), ...anchorFindings(anchor)] }];
}

function runningFinding(): DoctorFinding {
  const { output, problem } = trySystemCommand('systemctl', 'show', '--property=ActiveState', SERVICE_NAME);
  const state = /^ActiveState=(\w+)$/m.exec(output)?.[1];
  if (state === undefined)
    return { about: ABOUT, state: 'unknown', says: `systemctl does not say if it runs: ${problem}` };
  if (state === 'active') return okFinding(ABOUT, 'it runs');
  const remedy = `systemctl start ${SERVICE_NAME}; its log: journalctl -u ${SERVICE_NAME}`;
  return warningFinding(ABOUT, `it does not run (${state})`, remedy);
}

function anchorFindings(anchor: string | undefined): DoctorFinding[] {
  if (anchor === undefined) return [];
  const unit = readFileSync(servicePlaces().unit, 'utf8').split('\n');
  if (anchorLines(anchor).every((line) => unit.includes(line))) return [];
  return [warningFinding(ABOUT, `its unit does not let it write the anchor ${anchor}`, 'bascule restart')];
}
