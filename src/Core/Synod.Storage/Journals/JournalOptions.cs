using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Storage.Journals;

/// <summary>The limits and times of a journal.</summary>
internal sealed record JournalOptions
{
    /// <summary>The identity of the data directory. Records of another directory are not accepted.</summary>
    public DataIdentity Identity { get; init; }

    /// <summary>
    /// Whether the data directory had a journal before. Recovery then refuses a missing or empty journal, because it
    /// was lost.
    /// </summary>
    public bool MustExist { get; init; }

    /// <summary>The length of a segment file.</summary>
    public long SegmentBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The alignment of writes. An interrupted write then damages no sector that was synced before. It is a power of
    /// two: 512, or 4096 for media with such sectors.
    /// </summary>
    public int AlignmentBytes { get; init; } = 512;

    /// <summary>The largest size of a batch, record headers included.</summary>
    public int BatchBytesMax { get; init; } = 4 << 20;

    /// <summary>
    /// The size at which a batch accepts no further record. A single record can be larger, up to
    /// <see cref="BatchBytesMax"/>.
    /// </summary>
    public int GatheredBytesMax { get; init; } = 4 << 20;

    /// <summary>
    /// The largest size of a write that several waiting batches share. A batch with one larger record has its own.
    /// </summary>
    public int WriteBytesMax { get; init; } = 8 << 20;

    /// <summary>The largest size of a carry.</summary>
    public int CarryBytesMax { get; init; } = 64 << 10;

    /// <summary>How long the journal must be idle before it writes its mark.</summary>
    public TimeSpan IdleBeforeMark { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The interval of attempts to create a segment while the disk is full.</summary>
    public TimeSpan SpaceRetryEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The most waiting batches.</summary>
    public int BatchesWaitingMax { get; init; } = 256;

    /// <summary>The most waiting reads.</summary>
    public int ReadsWaitingMax { get; init; } = 64;

    /// <summary>
    /// The shortest time before each verification of the journal's files; null for none. The owner must handle
    /// <see cref="JournalEventKind.Damaged"/>.
    /// </summary>
    public TimeSpan? VerifyPauseMin { get; init; }

    /// <summary>Gets the events of the journal; null for none.</summary>
    public IJournalObserver? Observer { get; init; }

    /// <summary>The start value of all checksums; see <see cref="Format.RecordFormat"/>.</summary>
    internal uint Salt
    {
        get
        {
            Span<byte> bits = stackalloc byte[16];
            BinaryPrimitives.WriteUInt128LittleEndian(bits, Identity.Bits);
            return Crc32C.Of(bits);
        }
    }

    /// <summary>Throws if the limits contradict each other.</summary>
    internal void Validate()
    {
        Check.That(AlignmentBytes is >= 8 and <= 1 << 20 && (AlignmentBytes & (AlignmentBytes - 1)) == 0);
        Check.That(SegmentBytes % AlignmentBytes == 0);
        Check.That(BatchBytesMax >= Format.RecordFormat.SizeOf(0));
        Check.That(WriteBytesMax >= Math.Min(GatheredBytesMax, BatchBytesMax));
        Check.That(CarryBytesMax >= 0);
        Check.That(BatchesWaitingMax > 0 && ReadsWaitingMax > 0);
        Check.That(IdleBeforeMark > TimeSpan.Zero && SpaceRetryEvery > TimeSpan.Zero);
        // An empty segment must have room for an opening and any batch. Otherwise a batch could wait forever.
        Check.That(Format.RecordFormat.SizeOf(CarryBytesMax) + BatchBytesMax + 2L * AlignmentBytes <= SegmentBytes);
    }
}
