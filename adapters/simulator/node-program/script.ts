import { hash } from 'node:crypto';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { refuse, utf8Bytes } from './answer.ts';
import type { ProgramCall, SimulatedScriptResult } from './call.ts';
import { failNotListed, lastOutput } from './listed-runs.ts';
import { RunningContainer } from './running-container.ts';

/** ct.script runs a post-install script at most once per id. */

type ScriptArgs = VerbArgs<'ct.script'>;

/**
 * A script is never really run, since it would run on this machine. `echo` and `exit` do what they say. Every other
 * line counts as successful, and is printed on standard error as `set -x` does.
 */
export function simulateScript(text: string): SimulatedScriptResult {
  const output = { stdout: '', stderr: '' };
  for (const line of text.split(/[\n;]/).map((statement) => statement.trim())) {
    const [, code] = /^exit\s+(\d{1,3})$/.exec(line) ?? [];
    if (code !== undefined) return { exit: Number(code) & 255, ...output };
    const [, words, toStderr] = /^echo\s+(.*?)\s*(>&2)?$/.exec(line) ?? [];
    if (words !== undefined) output[toStderr ? 'stderr' : 'stdout'] += `${words.replace(/^(["'])(.*)\1$/, '$2')}\n`;
    else if (line !== '' && !line.startsWith('#') && !/^set\b/.test(line)) output.stderr += `+ ${line}\n`;
  }
  return { exit: 0, ...output };
}

const scriptFolder = (args: ScriptArgs): string => `/var/lib/bascule/scripts/${args.run}`;

function ctScriptProbe(args: ScriptArgs, call: ProgramCall): object {
  const inside = new RunningContainer(call, args.vmid);
  const folder = scriptFolder(args);
  const exit = inside.read(`${folder}/exit`)?.trim();
  if (exit === undefined) return { state: 'absent', evidence: `no ${folder} in the container` };
  return { state: exit === '0' ? 'done' : 'partial', evidence: `${folder}/exit says ${exit}` };
}

/** A node's config may restrict scripts and site templates to those with certain hashes. */
export function allowedHash(call: ProgramCall, kind: 'script' | 'template', text: string, what: string): string {
  const sha256 = hash('sha256', text);
  if (call.config.scripts && !call.config.scripts.includes(sha256))
    failNotListed(call, what, `this node does not allow the ${kind} with SHA-256 ${sha256}`);
  return sha256;
}

function ctScript(args: ScriptArgs, call: ProgramCall) {
  const { vmid, script } = args;
  const folder = scriptFolder(args);
  const sha256 = allowedHash(call, 'script', script, `the script was not run in CT ${vmid}`);
  const inside = new RunningContainer(call, vmid);
  call.beginChange();
  if (inside.stat(folder)) refuse('conflict', 'it was already started under this id');
  inside.makeFolder(folder, 0o700);
  inside.write(`${folder}/script`, utf8Bytes(script), 0o700);
  call.program.happened('ct.script', `${vmid}/${args.run}`);
  const { exit, unready = null, stdout, stderr } = call.program.script(script, vmid);
  inside.write(`${folder}/exit`, `${exit}\n`, 0o600);
  return { vmid, sha256, exit, unready, stdout: lastOutput(stdout), stderr: lastOutput(stderr) };
}

export const scriptVerbs = { 'ct.script': { run: ctScript, probe: ctScriptProbe } };
