using System.Text;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Storage;
using Synod.Registers.Transactions;

namespace Synod.Registers.Tests.Storage;

/// <summary>The recovery of a single member, while a transaction is open.</summary>
public sealed class MovedVersionTests : IChangeFunction
{
    private static readonly Ballot Transaction = new(1, new NodeId(1), 1);

    private readonly StorageWorld _world = new(seed: 1);

    [Fact]
    public void A_staged_write_moves_and_a_staged_list_of_keys_stays()
    {
        var list = new KeyLists(Transaction, TransactionCodec.EncodeKeys(["a"u8.ToArray()], 100)).WriteOf(0);
        Stage("list"u8, list);
        Stage("a"u8, WriteOf("new"u8, version: 5));
        var storage = Recover();
        Assert.Equal(WriteOf("1005"u8, version: 1005), StagedIn(storage, "a"u8));
        Assert.Equal(list, StagedIn(storage, "list"u8));
    }

    /// <summary>A restore raises the round and keeps the versions. Lost writes had versions above that round.</summary>
    [Fact]
    public void A_version_from_before_a_restore_moves_above_the_round()
    {
        var restored = new RegisterContent { Payload = "lock"u8.ToArray(), Version = 10 }.Write();
        _world.Storage.Records.Add("lock"u8, 0, new RegisterState(Transaction, Transaction, restored));
        Stage("a"u8, WriteOf("new"u8, version: 11));
        _world.Storage.Records.AddMark(50_000);
        var (storage, content) = (Recover(), new RegisterContent());

        Assert.True(content.TryRead(storage.Table.Find("lock"u8).AcceptedValue!));
        Assert.Equal(51_000UL, content.Version);
        Assert.Equal("51000"u8, content.Payload!.Value.Span);
        Assert.Equal(WriteOf("51001"u8, version: 51_001), StagedIn(storage, "a"u8));
        Assert.Equal(51_001UL, storage.Mark);
    }

    /// <summary>The member knows that a change of members is complete, but has missed one of its writes.</summary>
    [Fact]
    public void A_value_below_the_common_horizon_moves_above_it()
    {
        var value = new RegisterContent { Payload = "old"u8.ToArray(), Version = 2 }.Write();
        _world.Storage.Records.Add("key"u8, 0, new RegisterState(Transaction, Transaction, value));
        _world.Storage.Records.AddHorizons(new HorizonState(Own: 0, Common: 5000));
        var storage = Recover();
        Assert.InRange(storage.Table.Find("key"u8).AcceptedBallot.Round, 5001UL, storage.Mark);
    }

    ChangeResult IChangeFunction.Apply(in RegisterView current, ReadOnlySpan<byte> change) =>
        throw new NotSupportedException();

    ReadOnlyMemory<byte> IChangeFunction.MoveVersions(ReadOnlyMemory<byte> payload, ulong version, ulong moved) =>
        Encoding.ASCII.GetBytes($"{moved}");

    private static Value? StagedIn(RegisterStorage storage, ReadOnlySpan<byte> key) =>
        RegisterContent.TransactionsOf(storage.Table.Find(key).AcceptedValue).Intent?.Write;

    private static Value WriteOf(ReadOnlySpan<byte> payload, ulong version) =>
        TransactionCodec.Encode(new ChangeResult { Payload = payload.ToArray() }, version);

    private RegisterStorage Recover()
    {
        _world.Settle();
        _world.Medium.KillProcess();
        var files = new RegisterFiles(StorageWorld.Journal, _world.Medium.Open, () => _world.Now);
        files.Finish(files.MoveVersions(1000, this));
        _world.Medium.KillProcess();

        var storage = new RegisterStorage(
            StorageWorld.Journal, StorageWorld.Checkpoints, 0, static () => { }, static () => { });
        var opening = storage.Open(_world.Medium.Open(), _world.Medium.Open());
        while (!opening.Step())
        {
            // Each step reads a part of the journal.
        }
        return storage;
    }

    private void Stage(ReadOnlySpan<byte> key, Value write)
    {
        var intent = new Intent(Transaction, new Value("primary"u8.ToArray()), write);
        var value = new RegisterContent { Transactions = new(intent, null) }.Write();
        _world.Storage.Records.Add(key, 0, new RegisterState(Transaction, Transaction, value));
    }
}
