using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Scans;

/// <summary>One scan in progress.</summary>
internal sealed class ScanAttempt(Configuration configuration) : Attempt
{
    /// <summary>The client's request.</summary>
    public ScanRequest Request { get; set; } = null!;

    /// <summary>The page of each voter, in the order of the configuration; null if it has not answered.</summary>
    public ScanPage?[] Pages { get; } = new ScanPage?[configuration.Voters.Count];

    /// <summary>
    /// The keys found, in order. If the pages do not prove that a key exists, a read decides before the scan ends.
    /// </summary>
    public List<(ReadOnlyMemory<byte> Key, bool Exists)> Found { get; } = [];

    /// <summary>The reads that have not ended.</summary>
    public int ReadsAwaited { get; set; }

    /// <summary>Whether the pages of a quorum are merged.</summary>
    public bool IsMerged { get; set; }

    /// <summary>The last key that was examined; null if there are no more keys.</summary>
    public ReadOnlyMemory<byte>? Last { get; set; }

    /// <summary>The peers that the first question has left out; null after they were asked.</summary>
    public MemberSet? Unasked { get; set; }

    /// <summary>When each voter was asked.</summary>
    public Repetitions Repetitions { get; } = new(configuration);

    /// <summary>When the request times out.</summary>
    public Instant Deadline { get; set; }

    /// <summary>The voters that have answered.</summary>
    public MemberSet Answers => ScanExchange.ReportersOf(Pages);
}
