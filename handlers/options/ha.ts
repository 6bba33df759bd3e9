import { choiceOption, DNS_LABEL, defineOption, optional, quoteTyped, yesNoOption } from './define.ts';

/** These options say where HA may run a guest, and what it does with it. */

/** The value lists ranks of nodes, the best first; the nodes of one rank are equal. An empty list means any node. */
export const haNodesOption = defineOption<readonly (readonly string[])[]>({
  summary: 'Nodes that may run it, the preferred one first: ovh1,ovh3; equal ones: ovh1+ovh3; any: all nodes',
  example: 'nodes:ovh1,ovh3',
  completes: 'node',
  isList: true,
  read: (text) => {
    if (/^\W*(any|all|none)\W*$/i.test(text)) return { value: [] };
    const ranks = text
      .split(/[,;\s]+/)
      .filter(Boolean)
      .map((rank) => rank.split(/[+=]/));
    const isList = ranks.length > 0 && ranks.flat().every((name) => DNS_LABEL.test(name));
    if (isList) return { value: ranks };
    return { problem: `${quoteTyped(text)} is not a list of nodes` };
  },
});

export const haRuleOptions = {
  nodes: optional(haNodesOption),
  strict: optional(yesNoOption('strict', 'yes: on no other node, even if all of these are down')),
  failback: optional(yesNoOption('failback', 'yes: it moves back to the preferred node when that is up again')),
};

export const haStateOption = choiceOption(['started', 'stopped', 'disabled', 'ignored'], {
  summary: 'HA keeps it started or stopped; disabled: clears an error; ignored: HA does nothing',
  example: 'state:started',
});
