using Synod.Api.Redis.Connections;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>The different registers of a command, script or transaction, and what WATCH has read of them.</summary>
internal sealed class RegisterList
{
    private readonly Dictionary<ReadOnlyMemory<byte>, int> _indexes = new(KeyComparer.Instance);

    public List<ReadOnlyMemory<byte>> Registers { get; } = [];

    public List<WatchedState?> Watched { get; } = [];

    /// <returns>The index of the register.</returns>
    public int Add(ReadOnlyMemory<byte> register, WatchedState? watched = null)
    {
        if (_indexes.TryAdd(register, Registers.Count))
        {
            Registers.Add(register);
            Watched.Add(watched);
        }
        return _indexes[register];
    }
}
