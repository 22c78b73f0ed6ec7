using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Scans;

/// <summary>The pages of a quorum, as one.</summary>
/// <param name="From">The first key that was asked for.</param>
/// <param name="Entries">The newest state of each register, in the order of the keys.</param>
/// <param name="Following">Where the next page begins; null after the last one.</param>
internal sealed record MergedPage(
    ReadOnlyMemory<byte> From, IReadOnlyList<ScanEntry> Entries, ReadOnlyMemory<byte>? Following)
{
    public static MergedPage Of(ScanPage?[] pages, ReadOnlyMemory<byte> from, List<ScanEntry> entries)
    {
        if (Array.TrueForAll(pages, static page => page is null or { IsLast: true }))
        {
            return new MergedPage(from, entries, Following: null);
        }
        Check.That(entries.Count > 0); // Only the last page of an acceptor can be empty.
        return new MergedPage(from, entries, ScanRequest.Following(entries[^1].Key));
    }
}
