using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Paxos;
using Synod.TypedState;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.Contracts.Typed;

/// <summary>
/// A replicated state of tables and cells, which an <see cref="ICommand{TState, TAnswer}"/> changes. A derived class
/// names its tables and cells in properties, and has no fields. Its rows are plain data: Synod stores their automatic
/// properties, and runs no constructor, initializer or calculation of theirs. The cluster records each version of the
/// tables, and refuses a version that changes them without a <see cref="RowUpgrade"/>.
/// </summary>
/// <remarks>
/// A command runs on the instance that calls it, and the log has only its changes. So replicas stay equal although
/// their code differs.
/// </remarks>
[DynamicallyAccessedMembers(StateSchema.Members)]
public abstract class ContractState : IStateMachine
{
    private readonly Lazy<StateSchema> _schema;
    private RowStore _store = new();

    /// <summary>Null in the object of the engine. The application gets copies that have one.</summary>
    private UnitOfWork? _work;

    /// <summary>Creates an empty state.</summary>
    /// <param name="json">Knows the commands and the stored values. Text and the usual numbers need no entry.</param>
    /// <exception cref="StateFormatException">The derived class has a field.</exception>
    protected ContractState(JsonSerializerContext json)
    {
        ArgumentNullException.ThrowIfNull(json);
        Json = StateJson.Of(json);
        RefuseFields(GetType());
        _schema = new(() => new StateSchema(ViewOf(Rows.Empty)));
    }

    Slot IStateMachine.DurableUpTo => Slot.Zero;

    ulong IStateMachine.EffectSum => _store.Sum;

    byte IStateMachine.FormatVersion => Rows.Ids is not null ? RowStore.IdFormat
        : Rows.HasIndexes
            ? Rows.Of(RowKey.Indexes).Between(null, null).Max(static entry => IndexDefinition.FormatOf(entry.Row))
            : RowStore.FirstFormat;

    internal StateJson Json { get; }

    /// <exception cref="StateFormatException">An index has a mistake.</exception>
    internal StateSchema Schema => _schema.Value;

    /// <summary>The states that are built from snapshots share it.</summary>
    internal ChangeLog ChangeLog { get; } = new();

    internal PreparedIndexes PreparedIndexes => _store.Prepared;

    /// <summary>The present rows. Any thread may ask.</summary>
    internal Rows Rows => _store.Rows;

    /// <summary>The format of a data directory that has the files of this replica; null for any.</summary>
    internal int? DirectoryFormat => RowStore.DirectoryFormatOf(_store.SeenFormat);

    private UnitOfWork Work => _work ?? throw new InvalidOperationException(
        $"The tables of {GetType().Name} exist only in Apply and in ReadAsync. Declare them with =>, not with =.");

    Outcome? IStateMachine.Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) =>
        _store.Apply(Transaction.Read(command), ChangeLog) ? TransactionOutcome.Committed : TransactionOutcome.Conflict;

    ISnapshotCursor IStateMachine.OpenSnapshot() => _store.OpenSnapshot();

    ISnapshotBuilder? IStateMachine.BuildFromSnapshot(byte formatVersion) =>
        formatVersion is >= RowStore.FirstFormat and <= RowStore.IdFormat ? RowStore.Build(With) : null;

    /// <summary>A state for one read. Later commands do not change it.</summary>
    internal ContractState ViewOf(Rows rows) => With(new UnitOfWork(rows, this, isReadOnly: true));

    internal ContractState With(UnitOfWork work)
    {
        var view = (ContractState)MemberwiseClone();
        view._work = work;
        return view;
    }

    /// <summary>Values by key. A command pays only for the values that it uses.</summary>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="name">The stored name. With another name, it is another table.</param>
    /// <param name="upgrades">
    /// Each converts a stored value to the next format. Add one at the end for each incompatible change of the type.
    /// </param>
    protected Table<T> Table<T>(string name, params Func<JsonNode, JsonNode>[] upgrades)
        where T : notnull => new(Work, new(CheckName(name), null, typeof(T), upgrades));

    /// <summary>Values by an id.</summary>
    /// <typeparam name="TKey">
    /// An integer or a Guid; a type with one such property or one text; or a type whose converter writes one of these.
    /// </typeparam>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="name">The stored name. With another name, it is another table.</param>
    /// <param name="upgrades">As for a table with texts as keys. They do not change the keys.</param>
    protected Table<TKey, T> Table<TKey, T>(string name, params Func<JsonNode, JsonNode>[] upgrades)
        where TKey : notnull
        where T : notnull =>
        new(Work, new(CheckName(name), null, typeof(T), upgrades) { Id = () => Json.IdOf(typeof(TKey)) });

    /// <summary>A single value.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="name">The stored name. With another name, it is another cell.</param>
    /// <param name="initial">The value until a command changes it.</param>
    /// <param name="upgrades">As for a table.</param>
    protected Cell<T> Cell<T>(string name, T initial, params Func<JsonNode, JsonNode>[] upgrades)
        where T : notnull => new(Work, new(RowKey.Cells, CheckName(name), typeof(T), upgrades), initial);

    /// <summary>
    /// Upgrades for a type in the answers that are kept for request ids. Return it from a property. The type of a
    /// table's rows needs none, because it has those of its table.
    /// </summary>
    /// <typeparam name="T">An answer, or a part of one.</typeparam>
    /// <param name="name">The stored name.</param>
    /// <param name="upgrades">As for a table.</param>
    [SuppressMessage("Performance", "CA1822", Justification = "Only the properties of an instance are found.")]
    protected AnswerUpgrades UpgradeAnswers<T>(string name, params Func<JsonNode, JsonNode>[] upgrades) =>
        new(new(RowKey.Answers, CheckName(name), typeof(T), upgrades));

    private static string CheckName(string name) => name is [not RowKey.Reserved, ..]
        ? name
        : throw new StateFormatException($"A name must not be empty or begin with {RowKey.Reserved}.");

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "AllFields covers the base classes.")]
    private static void RefuseFields([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.AllFields)] Type type)
    {
        for (var next = type; next != typeof(ContractState); next = next.BaseType!)
        {
            var fields = next.GetFields(StateJson.DeclaredFields | BindingFlags.Static);
            if (Array.Find(fields, static f => !f.IsStatic || !(f.IsInitOnly || f.IsLiteral)) is { } field)
            {
                throw new StateFormatException(
                    $"{type.Name}.{StateJson.NameOf(field)} would not be replicated: make it a Table or a Cell.");
            }
        }
    }

    private ContractState With(RowStore store)
    {
        var built = (ContractState)MemberwiseClone();
        built._store = store;
        return built;
    }
}

/// <summary>A replica of any typed state. It can run no command, because it has no types.</summary>
internal sealed class UntypedState() : ContractState(StateJson.BasicContext);
