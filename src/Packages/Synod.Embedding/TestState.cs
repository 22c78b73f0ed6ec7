using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Typed;
using Synod.TypedState.Exports;

namespace Synod;

/// <summary>Lets a unit test try a version of a typed state on the rows of production.</summary>
public static class TestState
{
    /// <summary>Enough to tell a backup from an export.</summary>
    private const int StartBytes = 256;

    /// <summary>
    /// Loads all rows of a state into memory, and starts a version on them. With a backup, that version replaces one
    /// member, and the others count as running until <see cref="TestState{T}.StopOthers"/>. An export has only rows,
    /// which are imported into an empty state.
    /// </summary>
    /// <typeparam name="T">The version to try.</typeparam>
    /// <param name="path">A backup, or a file of <c>synod rows export</c>. It is not changed.</param>
    /// <param name="state">The name that the application passes to <c>AddStateMachine</c>.</param>
    /// <param name="otherStates">
    /// The other states of an export that have a table or cell with the same name as this one. Any further name on a
    /// line of such a table counts as misspelt.
    /// </param>
    /// <exception cref="StateFormatException">A cluster would refuse the version, or a line is no row.</exception>
    /// <exception cref="UniqueIndexException">The rows violate one of its indexes.</exception>
    /// <exception cref="BackupException">The backup is damaged.</exception>
    /// <exception cref="ArgumentException">The file lacks the state.</exception>
    public static TestState<T> Open<T>(string path, string state, params string[] otherStates)
        where T : ContractState, new()
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(otherStates);
        using var file = File.OpenRead(path);
        var start = new byte[StartBytes];
        var length = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        file.Position = 0;
        return ArchiveHeader.Begins(start.AsSpan(0, length))
            ? OpenBackup<T>(file, state)
            : OpenExport<T>(file, state, otherStates);
    }

    private static TestState<T> OpenBackup<T>(Stream file, string state)
        where T : ContractState, new()
    {
        var replicas = BackupRows.ReadReplicas(
            file, name => name == state ? new T() : new UntypedState(), static _ => { }, CancellationToken.None);
        var replica = replicas.GetValueOrDefault(state) ?? throw Absent(state, replicas.Keys);
        var opened = TestState<T>.InPlaceOfMember(replica);
        return new RowCheck().Run(replica, CancellationToken.None) is { } unreadable
            ? throw new StateFormatException(unreadable.Reason)
            : opened;
    }

    private static TestState<T> OpenExport<T>(Stream file, string state, string[] otherStates)
        where T : ContractState, new()
    {
        var opened = new TestState<T>();
        var machine = new T();
        HashSet<string> states = [];
        string? doubt = null;
        foreach (var (number, line) in RowFile.Read(file))
        {
            states.Add(line.State);
            if (line.State != state)
            {
                var isOwnTable = RowExport.FormatOf(machine, new(line.Table, line.Key)) is not null;
                if (isOwnTable && !otherStates.Contains(line.State))
                {
                    doubt ??= $"line {number}: it has a table of {state}, but the state '{line.State}'. Correct that "
                        + $"name, or pass it in {nameof(otherStates)}.";
                }
                continue;
            }
            var row = line.ToRow();
            if (opened.Rows.Find(row.Key) is not null)
            {
                throw new StateFormatException($"line {number}: an earlier line has {row.Key}. Remove one of them.");
            }
            try
            {
                opened.Import(row);
            }
            catch (StateFormatException e)
            {
                throw new StateFormatException($"line {number}: {e.Message}", e);
            }
        }
        if (!states.Contains(state))
        {
            throw Absent(state, states);
        }
        return doubt is null ? opened : throw new StateFormatException(doubt);
    }

    /// <summary>With a misspelt name, a test would otherwise pass without any row.</summary>
    private static ArgumentException Absent(string state, IEnumerable<string> states) => new(
        $"The file has no typed state {state}. Its states are: {string.Join(", ", states.DefaultIfEmpty("none"))}",
        nameof(state));
}
