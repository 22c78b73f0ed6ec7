using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Storage;
using Synod.Registers.Tests.Storage;
using Synod.Simulation.Disk;

namespace Synod.Registers.Tests.Core;

/// <summary>An acceptor on an empty disk, without a node.</summary>
internal sealed class AcceptorBench
{
    private readonly RegisterStorage _storage =
        new(StorageWorld.Journal, StorageWorld.Checkpoints, 0, static () => { }, static () => { });

    public AcceptorBench()
    {
        var medium = new SimulatedMedium(new SplitMix64(1).Next);
        var disk = medium.Open();
        var opening = _storage.Open(disk, medium.Open());
        while (!opening.Step())
        {
        }
        _storage.Start(opening, disk);
        Acceptor = new RegisterAcceptor(
            new NodeId(1), new RegisterOptions(), _storage.Table, _storage.Records, _storage.Expiries, floor: 0);
    }

    public RegisterAcceptor Acceptor { get; }

    /// <summary>Makes all records durable.</summary>
    public void Persist()
    {
        var (now, last) = (new Instant(1_000_000_000), Acceptor.NewestRecord);
        for (var turn = 0; _storage.Records.PersistedUpTo < last; turn++)
        {
            Assert.True(turn < 100, "the records do not become durable");
            _storage.Turn(now);
            _storage.JournalTurn(now);
            while (_storage.TryTakeEvent(now, out _))
            {
            }
        }
    }
}
