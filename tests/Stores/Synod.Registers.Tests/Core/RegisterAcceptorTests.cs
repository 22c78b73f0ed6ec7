using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Storage;
using Synod.Registers.Tests.Storage;
using Synod.Simulation.Disk;

namespace Synod.Registers.Tests.Core;

public class RegisterAcceptorTests
{
    private static readonly NodeId Self = new(1);

    private readonly RegisterAcceptor _acceptor;

    public RegisterAcceptorTests()
    {
        var medium = new SimulatedMedium(new SplitMix64(1).Next);
        var disk = medium.Open();
        var storage = new RegisterStorage(
            StorageWorld.Journal, StorageWorld.Checkpoints, 0, static () => { }, static () => { });
        var opening = storage.Open(disk, medium.Open());
        while (!opening.Step())
        {
        }
        storage.Start(opening, disk);
        _acceptor = new RegisterAcceptor(
            Self, new RegisterOptions(), storage.Table, storage.Records, storage.Expiries, floor: 0);
    }

    /// <summary>
    /// A value that was proposed under an older configuration, but not chosen, can appear later. Its ballot must be lower
    /// than all new ones, or it would replace a newer value.
    /// </summary>
    [Checklist("38")]
    [Fact]
    public void After_a_change_of_members_every_register_refuses_the_rounds_that_were_promised_in_any()
    {
        Assert.Equal(ReplyKind.Promise, Prepare("a", 10));
        Assert.Equal(ReplyKind.Promise, Prepare("b", 3));
        _acceptor.RefuseUpTo(_acceptor.HighestRound);
        Assert.Equal(ReplyKind.Nack, Prepare("b", 10));
        Assert.Equal(ReplyKind.Nack, Prepare("new", 10));
        Assert.Equal(new Ballot(10, new NodeId(uint.MaxValue), uint.MaxValue), _acceptor.Find("b"u8).Promised);
        Assert.Equal(ReplyKind.Promise, Prepare("b", 11));
        Assert.Equal(ReplyKind.Promise, Prepare("new", 11));
    }

    private ReplyKind Prepare(string key, ulong round)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(key);
        return _acceptor.Step(
            bytes, new Prepare(new Ballot(round, new NodeId(2), 1)), new Report(Self, default, null)).Kind;
    }
}
