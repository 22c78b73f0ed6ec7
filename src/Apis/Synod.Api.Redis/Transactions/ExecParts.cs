using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Transactions;

/// <summary>The commands of a transaction in which each has one key.</summary>
/// <param name="List">The registers.</param>
/// <param name="Commands">The commands.</param>
/// <param name="RegisterOf">For each command, the index of its register.</param>
/// <param name="Protocol">The version of the protocol for the answers.</param>
/// <param name="Now">The time of the EXEC.</param>
internal sealed record ExecParts(
    RegisterList List, IReadOnlyList<Command> Commands, IReadOnlyList<int> RegisterOf, int Protocol, long Now)
{
    /// <summary>A copy, because the connection clears its list on another thread when its call has ended.</summary>
    public IReadOnlyList<Command> Commands { get; } = [.. Commands];

    /// <summary>Several without watches, one after the other. At the time of the last one, all were waiting.</summary>
    public static ExecParts Join(List<ExecParts> all)
    {
        var list = new RegisterList();
        List<int> registerOf = [];
        foreach (var each in all)
        {
            foreach (var register in each.RegisterOf)
            {
                registerOf.Add(list.Add(each.List.Registers[register]));
            }
        }
        List<Command> commands = [.. all.SelectMany(static each => each.Commands)];
        return new(list, commands, registerOf, all[0].Protocol, all.Max(static each => each.Now));
    }

    /// <summary>The change of each register.</summary>
    /// <param name="heavy">The registers that get half of a budget.</param>
    public ReadOnlyMemory<byte>[] Changes(HashSet<int> heavy)
    {
        var parts = Enumerable.Range(0, Commands.Count).ToLookup(i => RegisterOf[i], i => Commands[i]);
        var sharing = RegisterOf.Where((_, i) => !CommandTable.Find(Commands[i].Arguments[0])!.IsLight).ToHashSet();
        return [.. List.Watched.Select((watched, i) =>
            new WorkShare(heavy.Contains(i) ? 2 : sharing.Contains(i) ? sharing.Count : 0).Limit(
                PartChange.Encode(Protocol, Now, watched, parts[i])))];
    }
}
