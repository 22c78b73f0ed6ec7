using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Api.Console.Tables;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.RowAccess;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Embedding.Tests;

/// <summary>Edits while all members are refused. The rows have cents, and the refused version has euros.</summary>
public sealed partial class RowRepairTests
{
    private readonly UntypedState _replica = new();
    private readonly Euros _euros = new();

    public RowRepairTests()
    {
        Store(new("prices", "a"), """{"Amount":250}""");
        Store(new("prices", "bad"), """{"Amount":null}""");
        Store(new("prices", "worse"), "[]");
        Store(new(RowKey.Cells, "count"), "3");
    }

    [Fact]
    public void The_move_ends_after_the_repair_of_the_last_wrong_row()
    {
        Assert.Contains("prices[bad]", Start(_euros, "1"), StringComparison.Ordinal);
        Assert.Equal(EditOutcome.Replaced, Edit(_euros, EditKind.ImportUpdate, Get(_euros, "bad"), 100).Outcome);
        Assert.Contains("prices[worse]", Start(_euros, "1"), StringComparison.Ordinal);
        var worse = Get(_euros, "worse");

        Assert.Equal(EditOutcome.Replaced, Put(_euros, worse, 700).Outcome);
        Assert.Equal(EditOutcome.Conflict, Put(_euros, worse, 800).Outcome);

        Assert.Null(Start(_euros, "1"));
        Assert.Equal([2.5m, 1m, 7m], Amounts());
    }

    [Fact]
    public void A_value_that_was_shown_for_a_repair_is_not_stored_after_the_move()
    {
        Assert.NotNull(Start(_euros, "1"));
        var inCents = Get(_euros, "a");
        DeleteWrongRows();
        Assert.Null(Start(_euros, "1"));

        Assert.Equal(EditOutcome.Conflict, Put(_euros, inCents, 350).Outcome);
        Assert.Equal([2.5m], Amounts());
    }

    [Fact]
    public void A_line_without_an_etag_is_no_repair()
    {
        Assert.NotNull(Start(_euros, "1"));

        var refusal = Assert.Throws<StateFormatException>(
            () => Edit(_euros, EditKind.ImportOverwrite, new("shop", "prices", "a"), 3.5m));

        Assert.Contains("--update", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_admitted_table_is_edited_in_the_shown_format_although_a_restored_cluster_is_refused()
    {
        Assert.NotNull(Start(_euros, "1"));
        DeleteWrongRows();
        Assert.Null(Start(_euros, "1"));
        var careless = new WithoutCount();
        Assert.Contains("count", Start(careless, "restored"), StringComparison.Ordinal);
        var shown = Get(careless, "a");
        Assert.Equal(2.5m, shown.Value.GetProperty("Amount").GetDecimal());

        Assert.Equal(EditOutcome.Replaced, Put(careless, shown, 3.5m).Outcome);

        Assert.Null(Start(_euros, "restored"));
        Assert.Equal([3.5m], Amounts());
    }

    private void Store(RowKey key, string json) =>
        Commit(_replica, new Upkeep.Step(nameof(Store), work => work.Put(key, new(Encoding.UTF8.GetBytes(json), 0))));

    /// <summary>Starts the only member.</summary>
    /// <returns>Why its version is refused, or null.</returns>
    private string? Start(ContractState version, string member)
    {
        var registration = new Registration(new(member, [member], [member], other => other != member), long.MaxValue);
        Commit(version, registration.Step);
        return registration.Refusal;
    }

    private void DeleteWrongRows()
    {
        foreach (var key in new[] { "bad", "worse" })
        {
            var result = (EditResult)Commit(_euros, new RowEdit(EditKind.Delete, Get(_euros, key)))!;
            Assert.Equal(EditOutcome.Deleted, result.Outcome);
        }
    }

    private RowLine Get(ContractState version, string key) =>
        new StateView("shop", version, _replica.Rows).Get(new("prices", key))!;

    /// <summary>Like <c>synod rows put</c>, it passes only the etag of the shown line.</summary>
    private EditResult Put(ContractState version, RowLine shown, decimal amount) =>
        Edit(version, EditKind.Put, new(shown.State, shown.Table, shown.Key) { Etag = shown.Etag }, amount);

    private EditResult Edit(ContractState version, EditKind kind, RowLine line, decimal amount)
    {
        var value = JsonSerializer.SerializeToElement(new Price(amount), PriceJson.Default.Price);
        return (EditResult)Commit(version, new RowEdit(kind, line with { Value = value }))!;
    }

    private IEnumerable<decimal> Amounts() =>
        ((Euros)_euros.ViewOf(_replica.Rows)).Prices.Values.Select(static price => price.Amount);

    private object? Commit(ContractState version, IWork work)
    {
        var builder = new TransactionBuilder(version, _replica.Rows, writer: 1, conflicts: 0);
        builder.TryAdd(work, out var attempt);
        var outcome = ((IStateMachine)_replica).Apply(Slot.Zero, builder.Transaction.ToBytes(), wantOutcome: true)!;
        Assert.True(TransactionOutcome.IsCommitted(outcome));
        return attempt.Error is { } error ? throw error : attempt.Answer;
    }

    private sealed record Price(decimal Amount) : OpenRecord;

    private class WithoutCount() : ContractState(PriceJson.Default)
    {
        public Table<Price> Prices => Table<Price>("prices", RowUpgrade.Convert(
            "Amount", static cents => (decimal)cents! / 100, static euros => (long)((decimal)euros! * 100)));
    }

    private sealed class Euros : WithoutCount
    {
        public Cell<int> Count => Cell("count", 0);
    }

    [JsonSerializable(typeof(Price))]
    private sealed partial class PriceJson : JsonSerializerContext;
}
