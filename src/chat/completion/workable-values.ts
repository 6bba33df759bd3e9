import { guestResource, policyQuestion } from '../../access/policy-questions.ts';
import type { CompletionChoice, CompletionQuery } from '../../core/chat/chat.ts';
import type { VisibleCluster } from '../../core/cluster/cluster.ts';
import type { Command, CommandOption, SuggestionContext } from '../../core/commands/command.ts';
import type { Person } from '../../core/people/person.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';

export interface CommandBeingTyped {
  readonly command: Command;
  readonly query: CompletionQuery;
  readonly person: Person;
  readonly reader: VisibleCluster;
}

/** Keeps the first choices that the option's `isSuggested` accepts. Each may cost a question to the policies. */
export async function narrowSuggestions(
  choices: readonly CompletionChoice[],
  isSuggested: NonNullable<CommandOption['isSuggested']>,
  typing: CommandBeingTyped,
  parts: ChatParts,
  contexts: HandlerContexts,
): Promise<readonly CompletionChoice[]> {
  const { command, query, person, reader } = typing;
  if (!contexts.mayRun(command, person, query.place, reader.name)) return [];
  const context = suggestionContext(typing, parts, contexts);
  const kept: CompletionChoice[] = [];
  for (const choice of choices) {
    if (kept.length >= query.limit) break;
    if (await isSuggested(choice.value, context)) kept.push(choice);
  }
  return kept;
}

function suggestionContext(
  { command, query, person, reader }: CommandBeingTyped,
  { judge, planning }: ChatParts,
  contexts: HandlerContexts,
): SuggestionContext {
  const { defaults, may, nodes, records } = contexts.readContext(command, person, query.place, reader.name);
  const scene = planning.scene(person, query.place, reader.name);
  return {
    reader,
    defaults,
    may,
    nodes,
    records,
    typed: query.options,
    async mayRunOn(guest) {
      const judged = judge.asksProtection(command.action) ? await reader.guestDetail(guest) : guest;
      const question = policyQuestion(scene, command.action, command.risk, guestResource(reader.name, judged));
      return judge.decide(question).answer !== 'denied';
    },
  };
}
