using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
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
        Assert.Equal(WriteOf("moved"u8, version: 1005), StagedIn("a"u8));
        Assert.Equal(list, StagedIn("list"u8));

        Value? StagedIn(ReadOnlySpan<byte> key) =>
            RegisterContent.TransactionsOf(storage.Table.Find(key).AcceptedValue).Intent?.Write;
    }

    ChangeResult IChangeFunction.Apply(in RegisterView current, ReadOnlySpan<byte> change) =>
        throw new NotSupportedException();

    ReadOnlyMemory<byte> IChangeFunction.MoveVersions(ReadOnlyMemory<byte> payload, ulong version, ulong count) =>
        "moved"u8.ToArray();

    private static Value WriteOf(ReadOnlySpan<byte> payload, ulong version) =>
        TransactionCodec.Encode(new ChangeResult { Payload = payload.ToArray() }, version);

    private void Stage(ReadOnlySpan<byte> key, Value write)
    {
        var intent = new Intent(Transaction, new Value("primary"u8.ToArray()), write);
        var value = new RegisterContent { Transactions = new(intent, null) }.Write();
        _world.Storage.Records.Add(key, 0, new RegisterState(Transaction, Transaction, value));
    }
}
