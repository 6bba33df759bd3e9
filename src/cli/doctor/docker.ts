import { hostname } from 'node:os';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { isInImage } from '../how-to-call.ts';
import { warningFinding } from './run-and-print.ts';

/** By default, Docker takes the first twelve digits of a container's id as its host name. */
export function hostNameFindings(host = hostname(), env = process.env): DoctorFinding[] {
  if (!isInImage(env) || !/^[0-9a-f]{12}$/.test(host)) return [];
  const says = 'this container has a random one, so a bot in it cannot warn before a command stops its own guest';
  return [warningFinding('host name', says, 'start the bot with --uts=host, or with uts: host in compose.yaml')];
}
