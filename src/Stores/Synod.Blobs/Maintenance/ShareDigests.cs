using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Describes the chunks on a holder's disk, so that a <see cref="Census"/> need not list them. A <em>section</em> is a
/// run of partitions. Its digest is the sum of one term for each chunk. The terms are part of the wire format.
/// </summary>
/// <param name="Salt">Is new for each pass, so that no client can choose contents whose terms cancel out.</param>
/// <param name="Sums">The digest of each section.</param>
internal sealed record ShareDigests(ulong Salt, ulong[] Sums)
{
    public const int PartitionsPerSection = ChunkTable.Partitions / Sections;

    /// <summary>One for each bit of <see cref="CensusPage.EqualSections"/>.</summary>
    private const int Sections = 64;

    public static ShareDigests Of(IEnumerable<ChunkId> chunks, ulong salt)
    {
        var digests = new ShareDigests(salt, new ulong[Sections]);
        foreach (var id in chunks)
        {
            ref var sum = ref digests.Sums[ChunkTable.PartitionOf(id) / PartitionsPerSection];
            sum = unchecked(sum + digests.TermOf(id));
        }
        return digests;
    }

    public static ShareDigests Read(ref ByteReader reader)
    {
        var digests = new ShareDigests(reader.U64(), new ulong[Sections]);
        for (var section = 0; section < Sections; section++)
        {
            digests.Sums[section] = reader.U64();
        }
        return digests;
    }

    /// <summary>The bit of a partition's section.</summary>
    public static ulong BitOf(int partition) => 1UL << (partition / PartitionsPerSection);

    /// <summary>Whether the holder has exactly these chunks in a partition's section, and all are committed.</summary>
    public bool Match(int partition, IEnumerable<KeyValuePair<ChunkId, ChunkUse>> listed)
    {
        var sum = 0UL;
        foreach (var (id, use) in listed)
        {
            if (use != ChunkUse.Committed)
            {
                return false;
            }
            sum = unchecked(sum + TermOf(id));
        }
        return sum == Sums[partition / PartitionsPerSection];
    }

    public void Write(ByteWriter writer)
    {
        writer.U64(Salt);
        Array.ForEach(Sums, writer.U64);
    }

    private ulong TermOf(ChunkId id) =>
        unchecked(SplitMix64.Mix(SplitMix64.Mix(Salt ^ (ulong)id.High) ^ (ulong)id.Low));
}
