using Synod.Api.Redis.Connections;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>The different registers of a command, script or transaction, and what WATCH has read of them.</summary>
internal sealed class RegisterList(int capacity = 0)
{
    private readonly Dictionary<ReadOnlyMemory<byte>, int> _indexes = new(capacity, KeyComparer.Instance);

    public List<ReadOnlyMemory<byte>> Registers { get; } = new(capacity);

    public List<WatchedState?> Watched { get; } = new(capacity);

    /// <returns>The index of the register.</returns>
    public int Add(ReadOnlyMemory<byte> register, WatchedState? watched = null)
    {
        if (!_indexes.TryAdd(register, Registers.Count))
        {
            return _indexes[register];
        }

        Registers.Add(register);
        Watched.Add(watched);
        return Registers.Count - 1;
    }
}
