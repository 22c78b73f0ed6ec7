using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Tests.Histories;

/// <summary>Does each step on a real replica and in the model, and compares the results.</summary>
internal sealed class JudgedCluster
{
    public const int Members = 3;

    private readonly Replica _replica = new(Members);
    private readonly List<Value[]> _answers = [];
    private readonly Random _random;
    private readonly List<string> _trace;

    public JudgedCluster(Application first, Random random, List<string> trace)
    {
        _random = random;
        _trace = trace;
        Model = new(first.Design, Members);
        Versions = [.. Enumerable.Repeat(first, Members)];
        Assert.All(Versions, (version, member) => Assert.Null(_replica.Start(member, version.State)));
    }

    public PageModel Model { get; }

    public Application[] Versions { get; }

    /// <returns>Whether the version is admitted.</returns>
    public bool Start(int member, Application version)
    {
        var broken = Model.Judge(member, version.Design);
        _trace.Add($"{broken ?? "admitted"}: member {member} with {version.Design}");
        var before = _replica.Rows;
        var refusal = _replica.Start(member, version.State);
        Assert.True(broken is null == refusal is null, refusal ?? "The version is admitted.");
        Versions[member] = version;
        if (broken is null)
        {
            Model.Admit(member, version.Design);
            CheckRows(version, _replica.Rows);
            return true;
        }
        Model.Refuse(member, version.Design);
        Assert.Equal(RecordsIn(before), RecordsIn(_replica.Rows));
        return false;

        static IEnumerable<(RowKey, Row)> RecordsIn(Rows rows) =>
            rows.All().Where(static each => each.Key.Table != RowKey.Instances);
    }

    /// <summary>Another member commits a command between the check of a version and its record.</summary>
    public bool StartDuringCommand(int member, Application version, int writer)
    {
        var registration = _replica.RegistrationOf(member);
        var (transaction, _) = _replica.Prepare(version.State, registration.Step);
        Execute(writer);
        if (registration.Refusal is null)
        {
            var isCommitted = _replica.TryCommit(transaction);
            _trace.Add($"late registration: {isCommitted}");
        }
        return Start(member, version);
    }

    public void Execute(int member, Action? beforeCommit = null)
    {
        var command = new RandomCommand(_random.Next(), Versions[member], Model);
        var (transaction, attempt) = _replica.Prepare(Versions[member].State, command);
        _trace.Add($"{attempt.Error?.GetType().Name ?? "done"}: {command.Name} on member {member}");
        Judge(command, attempt.Error);
        beforeCommit?.Invoke();
        var isCommitted = _replica.TryCommit(transaction);
        Assert.True(isCommitted || beforeCommit is not null);
        if (isCommitted && attempt.Error is null)
        {
            Judge(command, null);
            Model.Rows = command.Result;
        }
        CheckMembers();
    }

    /// <summary>The model has no such step, because no version may notice it.</summary>
    public void StoreConversions(int member)
    {
        _trace.Add($"conversions: on member {member}");
        _replica.StoreConversions(Versions[member].State);
        CheckMembers();
    }

    /// <summary>Imports an export into a new cluster, and into this one after the loss of its rows.</summary>
    public void ExportAndImport(int member)
    {
        var version = Versions[member];
        _trace.Add($"export: on member {member}");
        var fresh = new Replica(members: 1);
        Assert.Null(fresh.Start(0, version.State));
        // An export lacks the properties that its version has removed, so only the present row can keep them.
        var isWhole = version.Design.Upgrades.Skip(Model.Agreed).All(static each => each.Edit.Verb != Verb.Remove);
        foreach (var row in new RowExport(version.State, _replica.Rows).All())
        {
            if (isWhole)
            {
                _replica.Execute(version.State, new Upkeep.Step("loss", work => work.Remove(row.Key)));
            }
            Assert.Null(_replica.Execute(version.State, new ImportWork(row)).Error);
            Assert.Null(fresh.Execute(version.State, new ImportWork(row)).Error);
        }
        CheckRows(version, fresh.Rows);
        CheckMembers();
    }

    /// <summary>Sends a new request id, or repeats one of any earlier version.</summary>
    public void Ask(int member)
    {
        var version = Versions[member];
        var id = _random.Next(_answers.Count + 1);
        _trace.Add($"answer: request {id} on member {member}");
        if (id == _answers.Count)
        {
            _answers.Add([.. PageModel.OrdersIn(Model.Rows).Select(static row => row.Value)]);
        }
        var (answer, error) = _replica.Execute(version.State, version.ListOrders($"{id}"));
        if (PageModel.CanRead(version.Design, _answers[id]))
        {
            Assert.Null(error);
            Assert.Equal(Model.Describe(version.Design, _answers[id]), version.Describe(answer));
        }
        else
        {
            Assert.IsType<StateFormatException>(error);
        }
    }

    private void Judge(RandomCommand command, Exception? error)
    {
        var hasDuplicates = PageModel.HasDuplicates(command.Result);
        if (!command.Result.Values.All(Model.CanStore))
        {
            Assert.Matches("cannot be stored yet", Assert.IsType<StateFormatException>(error).Message);
        }
        else if (hasDuplicates && Model.Running.Any(static design => design.IsUnique))
        {
            Assert.IsType<UniqueIndexException>(error);
        }
        else if (!hasDuplicates || error is not UniqueIndexException || Model.Running.Count() == Members)
        {
            // A refused member keeps all indexes for its rollback.
            Assert.Null(error);
        }
    }

    private void CheckMembers()
    {
        foreach (var version in Versions.Where((_, member) => Model.IsRunning(member)).Distinct())
        {
            CheckRows(version, _replica.Rows);
        }
    }

    private void CheckRows(Application version, Rows rows)
    {
        var work = new UnitOfWork(rows, version.State, isReadOnly: true);
        foreach (var key in RandomCommand.Keys)
        {
            var expected = Model.Describe(version.Design, Model.Rows.GetValueOrDefault(key));
            var actual = version.Describe(version.Read(work, key));
            Assert.True(expected == actual, $"{key} is\n{actual}, and not\n{expected}");
        }
        if (version.Design.Indexed is not { } indexed)
        {
            return;
        }
        foreach (var same in PageModel.OrdersIn(Model.Rows).GroupBy(row => IndexedIn(row.Value), row => row.Key.Key))
        {
            Assert.Equal(same, ((IDepot)version.State.ViewOf(rows)).Find(version.ScalarOf(indexed, same.Key)));
        }

        long? IndexedIn(Value order) => (long?)Model.Get(
            order.Fields.Values.OfType<Value>().Append(order).Single(each => each.Owner == indexed.Owner), indexed);
    }
}
