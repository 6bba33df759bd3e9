import type { DetectedNews, DetectorWorld, Observation } from '../../core/alerts/news.ts';
import type { Outcome } from '../../core/alerts/outcome.ts';
import type { SystemQuery } from './system-query.ts';

/**
 * One part of monitoring. It finds news in an observation, without any clock or network, and changes `memory` in
 * place. That is stored as JSON, so that a restart neither repeats nor loses news.
 */
export interface Detector<M extends object = object> {
  readonly name: string;
  /** Its memory before it has seen anything. */
  readonly initialMemory: M;
  readsEndpoint(endpoint: string): boolean;
  /** It also gets the answers of a node without quorum, which report an outdated state. */
  readonly seesWithoutQuorum?: boolean;
  readAnswer(memory: M, observation: Observation, world: Readonly<DetectorWorld>): readonly DetectedNews[];
  /** Lets time pass without an answer, for timeouts and deadlines. It is called at least every 10 s. */
  passTime?(memory: M, at: number, world: Readonly<DetectorWorld>): readonly DetectedNews[];
  /** What it wants to have asked at intervals, apart from the regular polls. */
  queries?(memory: M, world: Readonly<DetectorWorld>, at: number): readonly SystemQuery[];
  /** The endpoints that are worth one GET now because of what it has seen, such as the log of a failed task. */
  followUps?(memory: M, at: number): readonly string[];
  /** Its answers to the questions that decide what is green. It raises its alerts from the same judgement. */
  outcomes?(memory: M, world: Readonly<DetectorWorld>, at: number): readonly Outcome[];
  /** Corrects another detector's outcome by what only this one knows, such as a disk that the backup lacks. */
  reviseOutcome?(outcome: Outcome, memory: M, world: Readonly<DetectorWorld>): Outcome;
}
