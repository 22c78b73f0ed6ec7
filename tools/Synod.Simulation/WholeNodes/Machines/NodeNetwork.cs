using Synod.Contracts;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>The peer port of one process, and its calls to others.</summary>
internal sealed class NodeNetwork(TimedProcess process) : INetwork
{
    private const int SlowMillisecondsMax = 600;

    /// <summary>The links that have the port; null while it is closed.</summary>
    public Connections? Listening { get; set; }

    public bool HasInquiries => true;

    public NodeMachine Host => process.Host;

    public TimedProcess Process => process;

    public void CheckPorts() => Check.That(Listening is null);

    public IMemberLinks OpenLinks(LinkSettings settings) =>
        new Connections(this, settings.Record, settings.TakeFrames, asked => Answer(settings, asked))
        {
            // The queues of the sender belong to the lines, which know no node.
            Limits = Line.Limits with { ReceiveBytesMax = settings.Memory.Limit(Line.Limits, 0).ReceiveBytesMax },
        };

    public IPeerLinks Listen(DataIdentity identity, Func<byte[], byte[]> answer) =>
        new Connections(this, DirectoryRecord.Fresh(identity, 0, NodeId.None, ""), static () => { }, answer);

    /// <summary>With discovery, the question and the answer can each be late.</summary>
    public async Task<byte[]> AskAsync(ClusterMember peer, byte[] question, CancellationToken cancellation)
    {
        var (links, other) = (Host.World.Network, Host.World.Machines.Single(m => m.Url.Host == peer.PeerUrl.Host));
        await TravelAsync(cancellation);
        if (links[Host.Index, other.Index].IsCut || links[other.Index, Host.Index].IsCut)
        {
            await process.DelayAsync(Timeout.InfiniteTimeSpan, cancellation);
        }
        var answer = other.Process?.Network.Answer(question);
        await TravelAsync(cancellation);
        return answer ?? throw new PortClosedException("Connection refused");
    }

    public ICollection<string>? NamesWithKeys() => null;

    public Task<string?> OwnHostTowardsAsync(string address, CancellationToken cancellation) =>
        Task.FromResult<string?>(Host.Url.Host);

    public bool IsOwnHost(string host) => host == Host.Url.Host;

    private byte[] Answer(LinkSettings links, byte[] question) =>
        Host.Process!.Host?.Answer(links.Record, question) ?? links.AnswerInquiry(question);

    private byte[]? Answer(byte[] question)
    {
        byte[]? answer = null;
        process.Run(() => answer = Listening?.Answer(question));
        return answer;
    }

    private Task TravelAsync(CancellationToken cancellation) => process.DelayAsync(
        TimeSpan.FromMilliseconds(
            Host.Chance.Between(1, Host.World.Platform is not null && Host.Chance.OneIn(16) ? SlowMillisecondsMax : 3)),
        cancellation);
}
