using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;

namespace Synod.Registers.Tests.Storage;

public sealed class StorageGateTests : IStorageGate
{
    public bool IsClosed { get; private set; }

    [Fact]
    public void A_payload_reaches_the_disk_only_after_the_gate_has_opened()
    {
        var (world, ballot) = (new StorageWorld(seed: 1), new Ballot(1, new NodeId(1), 1));
        world.Storage.UseGate(this);
        var value = new RegisterContent { Version = 1, Payload = "new"u8.ToArray() }.Write();
        var record = world.Storage.Records.Add("k"u8, 0, new RegisterState(ballot, ballot, value));
        world.Settle();
        Assert.Equal((true, record - 1), (IsClosed, world.Storage.Records.PersistedUpTo));

        IsClosed = false;
        world.Settle();
        Assert.Equal(record, world.Storage.Records.PersistedUpTo);
    }

    void IStorageGate.Inspect(ReadOnlySpan<byte> payload) => IsClosed |= payload.SequenceEqual("new"u8);
}
