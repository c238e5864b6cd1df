import { preset } from '../../src/learn/presets.ts'
import type { Task } from '../../src/learn/task.ts'
import { planTask, type TaskPlan } from '../../src/learn/task-plan.ts'

/** The plan of a task whose `hyperparameters` are only those that differ from its preset. */
export function planOverPreset(task: Task): TaskPlan {
  const { hyperparameters } = preset(task.algorithm, task.environment, task.preset)
  return planTask({ ...task, given: Object.keys(task.hyperparameters), hyperparameters: { ...hyperparameters, ...task.hyperparameters } })
}
