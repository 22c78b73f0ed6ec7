using Synod.Paxos;

namespace Synod.Engine;

/// <summary>What a node found when it started.</summary>
/// <param name="Records">Records in the journal.</param>
/// <param name="Rewritten">Records above the synced mark that were written and synced again.</param>
/// <param name="TailWasCut">Whether an interrupted write was discarded. It was never acknowledged.</param>
/// <param name="ChosenUpTo">The chosen prefix.</param>
/// <param name="Promised">The highest promise.</param>
internal sealed record RecoveryReportSummary(
    ulong Records, ulong Rewritten, bool TailWasCut, Slot ChosenUpTo, Ballot Promised);
