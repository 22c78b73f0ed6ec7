using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A transaction of node 1 has locked "a" without node 3. Its read has got no report so far.</summary>
public sealed class HolderReadTests
{
    private readonly TestCluster _cluster = new();
    private readonly TestComputation _holder = new(isReadOnly: false, "a");

    public HolderReadTests()
    {
        _cluster.Change(1, "a", "set old");
        _cluster.Pass(10);
        _cluster.Network.Passes = static (_, to, packet) =>
            to.Number != 3 && Costs.FirstKindOf(packet) != MessageKind.Report;
        _cluster[1].Submit(_holder);
        _cluster.Pass(20);
        Assert.False(_holder.HasEnded);
    }

    [Fact]
    public void It_needs_no_round_although_the_ballots_differ()
    {
        EndWithoutNode2();

        Assert.Equal(("old", 0), (_holder.FirstText, _cluster[1].Counters.ReadsWrittenBack));
    }

    /// <summary>The abort is never chosen, so the commit succeeds and would not reveal a wrong read.</summary>
    [Fact]
    public void It_does_not_use_an_unchosen_value_without_its_intent()
    {
        // Only node 2 accepts a round that aborts the transaction and changes the register.
        var accept = new ByteWriter();
        new RegisterPacketHeader(1, 1).Write(accept);
        accept.U8((byte)MessageKind.Accept);
        accept.U64(1);
        accept.U64(1000);
        accept.U64(0);
        accept.Bytes("a"u8);
        accept.Bytes(new RegisterContent { Version = 1000, Payload = "unchosen"u8.ToArray() }.Write().Span);
        _cluster.Network.Forge(new NodeId(3), new NodeId(2), accept.Span);
        _cluster.Pass(5);
        var isReported = false;
        _cluster.Network.Passes = (from, to, packet) =>
        {
            isReported |= to.Number == 1 && packet.Span.IndexOf("unchosen"u8) >= 0;
            return from.Number != 3 && to.Number != 3;
        };
        _cluster.Run(() => isReported, stepsMax: 1000);

        EndWithoutNode2();

        Assert.Equal(("old", "old"), (_holder.FirstText, _cluster.Read(3, "a")));
    }

    private void EndWithoutNode2()
    {
        _cluster.Kill(2);
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => _holder.HasEnded);
    }
}
