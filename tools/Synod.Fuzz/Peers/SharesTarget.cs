using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Fuzz.Nodes;

namespace Synod.Fuzz.Peers;

/// <summary>
/// The packets of a cluster that places its chunks: reports, the census, and relayed requests and their results.
/// </summary>
/// <param name="isVoter">Whether member 1 is the only voter. Otherwise that is member 2.</param>
internal sealed class SharesTarget(bool isVoter) : ChunksTarget
{
    /// <summary>The ticks between two steps of the maintenance.</summary>
    private const int Step = 5;

    public override string Name => isVoter ? "shares-voter" : "shares-learner";

    public override IEnumerable<byte[]> Seeds() =>
    [
        new Recording(this).Connect(1, false).Connect(1, true).Connect(3, false).Connect(3, true).Pass(Step, times: 10)
            .Submit(1, 0, Contents + 1).Submit(3, 1, Contents).Submit(1, Contents + 1).Pass(Step, times: 2).ToInput(),
    ];

    /// <summary>A learner gets a layout without a table, because one table would nearly fill an input.</summary>
    protected override ObjectStoreNode Create(uint number, int members)
    {
        var (voter, copies) = isVoter ? (1, ContentCopies.Three) : (2, ContentCopies.All);
        var listed = Enumerable.Range(1, members).Select(n => new ListedMember(new((uint)n), n == voter, false));
        var node = new ObjectStoreNode(number, members, new MemberRoll(1, 1, copies, [.. listed]));

        // A member without a share and without a chunk would ask for no census.
        _ = node.KeepAsync(ChunkId.Of([0]), new byte[] { 0 });
        return node;
    }
}
