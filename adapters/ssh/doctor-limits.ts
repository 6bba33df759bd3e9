import type { NodeProgramInfo } from '../../src/core/node-program/nodes.ts';
import type { DoctorFinding } from '../../src/core/site/doctor-finding.ts';
import { isMonitoringVerb } from '../../src/core/verbs/index.ts';

export interface ExpectedLimits {
  /** The SHA-256 of each script and template that the bot may send, by its name for people. */
  readonly scripts: Readonly<Record<string, string>>;
  /** The name of the node's cluster, where the config has several. */
  readonly cluster?: string | undefined;
}

/** Names what a node leaves open that a new set-up closes, and the scripts and templates that it would refuse. */
export function checkLimits(node: string, hello: NodeProgramInfo, expected: ExpectedLimits): DoctorFinding[] {
  const about = `node ${node}: limits of the key`;
  const cluster = expected.cluster === undefined ? '' : ` --cluster ${expected.cluster}`;
  const lineWith = (option: string) => `bascule setup node ${option}${cluster} --node ${node}`;
  const findings: DoctorFinding[] = [];
  const open = listWhatIsOpen(hello);
  if (open.length > 0)
    findings.push({ about, state: 'warning', says: `it may ${open.join('; ')}`, remedy: lineWith('--restrict') });
  const { scripts: listed, privileged = [], jumpToNodes } = hello;
  const missing = Object.entries(expected.scripts).filter(([, sha256]) => listed && !listed.includes(sha256));
  if (missing.length > 0) {
    const says = `not listed, and so refused: ${missing.map(([name]) => name).join(', ')}`;
    findings.push({ about, state: 'warning', says, remedy: lineWith('--allow') });
  }
  if (findings.length > 0) return findings;
  const facts = ['only listed scripts and templates', `privileged containers: ${privileged.join(', ') || 'none'}`];
  if (jumpToNodes) facts.push('root allows jumps to nodes and loopback');
  return [{ about, state: 'ok', says: facts.join('; ') }];
}

function listWhatIsOpen({ verbs, scripts, privileged, jump, jumpToNodes }: NodeProgramInfo): string[] {
  const open: string[] = [];
  if (!scripts && verbs.includes('ct.script')) open.push('run any script as root in containers');
  if (!scripts && verbs.includes('proxy.site')) open.push('give nginx any template');
  if (!privileged && !verbs.every(isMonitoringVerb))
    open.push('become root in privileged containers, and from there on the node');
  if (jumpToNodes === undefined && jump.length > 0 && verbs.includes('jump.keys.set'))
    open.push('open the jump host to nodes and loopback');
  return open;
}
