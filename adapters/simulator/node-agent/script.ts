import { createHash } from 'node:crypto';
import { fault, oneLine, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb, type ScriptResult } from './call.ts';
import * as field from './fields.ts';
import { RunningContainer } from './running-container.ts';

/** ct.script runs a post-install script at most once per id. */

interface ScriptArgs {
  readonly vmid: number;
  readonly run: string;
  readonly script: string;
  readonly minutes?: number;
}

/**
 * A script is never really run, since it would run on this machine. `echo` and `exit` do what they say. Every other
 * line counts as successful, and is printed on standard error as `set -x` does.
 */
export function simulateScript(text: string): ScriptResult {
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

function ctScriptProbe(args: ScriptArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid);
  const folder = scriptFolder(args);
  if (!inside.stat(folder)) return { state: 'absent', evidence: `no ${folder} in the container` };
  const exit = inside.read(`${folder}/exit`);
  if (exit === undefined)
    return {
      state: 'unknown',
      evidence: `${folder} is there without an exit code: it was started, and whether it ended is unknown`,
    };
  const code = oneLine(exit.slice(0, 16));
  const evidence = `${folder}/exit says ${code}`;
  if (code === '0') return { state: 'done', evidence };
  return { state: 'partial', evidence };
}

/** A node's config may restrict scripts and site templates to those with certain hashes. */
export function mustAllowHash(
  { agent, config }: AgentCall,
  kind: 'script' | 'template',
  sha256: string,
  what: string,
): void {
  if (config.scripts && !config.scripts.includes(sha256))
    fault(
      'forbidden',
      what,
      `this node does not allow the ${kind} with SHA-256 ${sha256}`,
      `an admin runs: bascule setup node --allow | ssh root@${agent.node} sh`,
    );
}

function ctScript(args: ScriptArgs, call: AgentCall) {
  const { vmid, script } = args;
  const folder = scriptFolder(args);
  const what = `the script was not run in CT ${vmid}`;
  const sha256 = createHash('sha256').update(Buffer.from(script, 'latin1')).digest('hex');
  mustAllowHash(call, 'script', sha256, what);
  const inside = new RunningContainer(call, vmid);
  const scriptsFolder = '/var/lib/bascule/scripts';
  inside.run(['mkdir', '-p', '-m', '700', '--', scriptsFolder], '', () => inside.makeFolder(scriptsFolder, 0o700));
  inside.run(['mkdir', '-m', '700', '--', folder], '', () => {
    if (inside.stat(folder))
      fault(
        'conflict',
        what,
        `it was already started under this id, or its folder cannot be made: mkdir: cannot create directory '${folder}': File exists (exit code 1)`,
        'check it, then start a new run',
      );
    inside.makeFolder(folder, 0o700);
  });
  inside.run(['dd', `of=${folder}/script`, 'conv=fsync', 'status=none'], script, () =>
    inside.write(`${folder}/script`, script, 0o600),
  );
  inside.run(['chmod', '700', '--', `${folder}/script`], '', () => inside.write(`${folder}/script`, script, 0o700));
  let result: ScriptResult = { exit: 0, stdout: '', stderr: '' };
  inside.run([`${folder}/script`], '', () => {
    call.agent.happened('ct.script', `${vmid}/${args.run}`);
    result = call.agent.script(Buffer.from(script, 'latin1').toString('utf8'), vmid);
  });
  inside.run(['dd', `of=${folder}/exit`, 'conv=fsync', 'status=none'], `${result.exit}\n`, () =>
    inside.write(`${folder}/exit`, `${result.exit}\n`, 0o600),
  );
  return {
    vmid,
    sha256,
    exit: result.exit,
    unready: result.unready ?? null,
    stdout: tailOf(result.stdout),
    stderr: tailOf(result.stderr),
  };
}

/** Keeps the last 16 KiB. */
function tailOf(text: string) {
  const bytes = Buffer.from(text).toString('latin1');
  const cut = bytes.length > 16_384;
  return { text: visibleBytes(bytes.slice(-16_384), 20_000), bytes: bytes.length, cut };
}

export const scriptVerbs = {
  'ct.script': defineVerb({
    needs: { vmid: field.aVmid, run: field.anId, script: field.aScript },
    may: { minutes: field.someMinutes },
    run: ctScript,
    probe: ctScriptProbe,
  }),
} satisfies Partial<AgentVerbs>;
