using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Keys;
using Synod.Registers;

namespace Synod.Api.Redis.Changes;

/// <summary>The edits of all registers of a command, script or transaction on several keys.</summary>
internal sealed class KeyEdits
{
    private readonly Dictionary<ReadOnlyMemory<byte>, RegisterEdit> _byRegister = new(KeyComparer.Instance);
    private readonly int _database;

    public KeyEdits(
        int database, IReadOnlyList<ReadOnlyMemory<byte>> registers, IReadOnlyList<RegisterView> states, long now,
        bool isLong)
    {
        _database = database;
        Whole = new RegisterEdit(default, now) { Keys = this, IsLong = isLong };
        All = [.. states.Select(state => new RegisterEdit(state, now) { Whole = Whole })];
        for (var i = 0; i < All.Length; i++)
        {
            _byRegister.Add(registers[i], All[i]);
        }
    }

    /// <summary>The edit without a register. It collects the refusal and the messages.</summary>
    public RegisterEdit Whole { get; }

    /// <summary>The edits in the order of the registers.</summary>
    public RegisterEdit[] All { get; }

    public RegisterEdit Find(ReadOnlySpan<byte> key) => _byRegister[Databases.RegisterOf(_database, key.ToArray())];
}
