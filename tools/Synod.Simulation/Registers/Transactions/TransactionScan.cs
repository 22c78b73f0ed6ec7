using System.Text;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Clients;

namespace Synod.Simulation.Registers.Transactions;

/// <summary>
/// A scan is not one moment, so each missing key counts as a read of its own. So does each value that a walk has in the
/// node's own copy.
/// </summary>
internal sealed class TransactionScan(
    TransactionWorld world, TransactionOperation operation, Action<TransactionOperation, RegisterFailure?> end)
    : ScanRequest(default, default, 99)
{
    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
    {
        foreach (var key in world.Keys)
        {
            var bytes = Encoding.ASCII.GetBytes(key);
            var isCounted = (Shortcut as KeyTally)?.Unlisted?[KeyNames.GroupOf(bytes)].Keys > 0;
            if (!isCounted && !keys.Any(listed => listed.Span.SequenceEqual(bytes)))
            {
                AddRead(key, state: default);
            }
            else if ((Shortcut as CopyWalk)?.TryRead(bytes) is { } state)
            {
                AddRead(key, state);
            }
        }
        end(operation, null);
    }

    public override void Fail(RegisterFailure failure) => end(operation, failure);

    private void AddRead(string key, in RegisterView state)
    {
        var read = new Access(key, AccessKind.Read);
        read.Take(state);
        var number = (ulong)world.History.Count + 1;
        world.History.Add(new TransactionOperation(number, [read], operation.Process, operation.CalledAt)
        {
            IsOfScan = true,
            Ending = Ending.Done,
            EndedAt = world.Registers.Scheduler.Now,
        });
    }
}
