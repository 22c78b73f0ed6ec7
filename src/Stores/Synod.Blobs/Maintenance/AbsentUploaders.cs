using Synod.Blobs.Chunks;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Finds the peers whose uploads one review cancels. A majority of the voters must miss such a peer.
/// Otherwise one voter with a broken link would cancel the uploads of a healthy majority.
/// </summary>
internal sealed class AbsentUploaders(BlobNode node)
{
    private readonly Dictionary<NodeId, Task> _questions = [];
    private readonly HashSet<NodeId> _confirmed = [];

    public bool Contains(NodeId peer) => _confirmed.Contains(peer) && IsAway(peer);

    /// <summary>Asks the voters, once for each of these nodes that has been away for an interval.</summary>
    public async Task CheckAsync(IEnumerable<NodeId> uploaders)
    {
        foreach (var peer in uploaders.Where(IsAway))
        {
            if (!_questions.TryGetValue(peer, out var question))
            {
                question = AskAsync(peer);
                _questions[peer] = question;
            }
            await question;
        }
    }

    private bool IsAway(NodeId peer) =>
        peer != node.Environment.Self && node.Calls.IsAway(peer, node.Options.CollectInterval);

    private async Task AskAsync(NodeId peer)
    {
        var voters = node.Members.Voters.Voters;
        var question = new ChunkPacket(ChunkMessage.FindUpload, new ChunkId(peer.Number, 0));
        var unlinked = 0;
        await Task.WhenAll(voters.Select(async voter =>
        {
            var answer = await node.Calls.CallAsync(voter, question, static () => false);
            unlinked += answer.Status == ChunkStatus.Missing ? 1 : 0;
        }));
        if (unlinked > voters.Count / 2)
        {
            _confirmed.Add(peer);
        }
    }
}
