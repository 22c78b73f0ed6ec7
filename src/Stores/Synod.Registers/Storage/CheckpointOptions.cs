using Synod.Paxos;

namespace Synod.Registers.Storage;

/// <summary>When checkpoints of the registers are taken.</summary>
internal sealed record CheckpointOptions
{
    /// <summary>No checkpoint is taken before the journal has grown by this many bytes since the last one.</summary>
    public long JournalBytesMin { get; init; } = 64 << 20;

    /// <summary>
    /// A checkpoint is taken when the journal has grown by this many times the bytes of the last one. A higher number
    /// means fewer writes, but a longer journal and a slower start.
    /// </summary>
    public int JournalPerCheckpointMin { get; init; } = 2;

    /// <summary>The bytes of registers that one turn writes. One register may exceed it.</summary>
    public int SliceBytes { get; init; } = 64 << 10;

    /// <summary>The time after which a failed checkpoint is taken again.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The interval at which stored checkpoints are checked for damage.</summary>
    public TimeSpan VerifyEvery { get; init; } = TimeSpan.FromHours(6);

    /// <summary>Throws if the limits are impossible.</summary>
    public void Validate() => Check.That(
        JournalBytesMin > 0 && JournalPerCheckpointMin >= 0 && SliceBytes > 0 && RetryAfter > TimeSpan.Zero
        && VerifyEvery > TimeSpan.Zero);
}
