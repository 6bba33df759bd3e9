import type { DetectorWorld } from '../core/alerts/news.ts';
import type { Outcome } from '../core/alerts/outcome.ts';
import { DEFAULT_MONITORING_LIMITS, type DetectorMemory, worldOf } from './detectors/index.ts';

/** Answers one question from the memories of the detectors, and changes none of them. */
type Judge = (parts: DetectorMemory['parts'], world: DetectorWorld, at: number) => readonly Outcome[];

/** Each detector raises its alert from the same judgement. */
const JUDGES: readonly Judge[] = [];

/** `at` is in epoch seconds. */
export function outcomesIn(memory: DetectorMemory, at: number, limits = DEFAULT_MONITORING_LIMITS): Outcome[] {
  const world = worldOf(memory, limits);
  return JUDGES.flatMap((judge) => judge(memory.parts, world, Math.floor(at)));
}
