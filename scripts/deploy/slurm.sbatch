#!/bin/bash
# One peer on each of four nodes. From a folder that all nodes share, with grapevine on their PATH:
#
#   grapevine keygen
#   sbatch slurm.sbatch --env courier.py --until minutes=55
#
# The arguments go to `grapevine start`. A job that is requeued continues its run.
#SBATCH --job-name=grapevine
#SBATCH --nodes=4
#SBATCH --ntasks-per-node=1
#SBATCH --cpus-per-task=8
#SBATCH --time=01:00:00
#SBATCH --requeue
#SBATCH --no-kill
#SBATCH --open-mode=append

# A node that fails does not end the others, except the first: it runs this script, so SLURM requeues the job.
srun --no-kill --kill-on-bad-exit=0 --cpus-per-task="$SLURM_CPUS_PER_TASK" \
  grapevine start --rendezvous auto --swarm-key swarm.key --data-dir "run-$SLURM_JOB_ID" --no-http "$@"
