namespace Synod.Samples.Exercise.Judging;

/// <summary>One thing that happens to a process. The proposers are numbered first, and then the acceptors.</summary>
internal abstract record Step(int Process);

/// <summary>A proposer begins, or tries again after a timeout.</summary>
internal sealed record Attempt(int Process) : Step(Process);

/// <summary>A process crashes and restarts.</summary>
internal sealed record Crash(int Process) : Step(Process);

/// <summary>A message arrives.</summary>
internal sealed record Delivery(int Process, int Sender, object Message) : Step(Process);
