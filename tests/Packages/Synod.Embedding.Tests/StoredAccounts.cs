using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Tests;

/// <summary>
/// The state with the contract and with kept answers in the archives of a release. Its index gives a directory
/// format 8. Its types must stay as they are.
/// </summary>
internal sealed class StoredAccounts() : ContractState(StoredAccountsJson.Default)
{
    /// <summary>With a snapshot after 30 decrees, some answers are in a snapshot, and some in the journal.</summary>
    private const int Count = 40;

    public Table<StoredAccount> Accounts => Table<StoredAccount>("accounts");

    public TableIndex<StoredAccount> ByCity => Accounts.Index("Branch.City");

    public AnswerUpgrades Statements => UpgradeAnswers<StoredStatement>("statements");

    public static async Task WriteAsync(Replicated<StoredAccounts> accounts)
    {
        for (var number = 1; number <= Count; number++)
        {
            await accounts.ExecuteAsync(new StoredDeposit(number), requestId: $"request {number}");
        }
    }

    /// <summary>Each repeated request gets its first answer, and has no effect.</summary>
    public static async Task AssertWholeAsync(Replicated<StoredAccounts> accounts)
    {
        for (var number = 1; number <= Count; number++)
        {
            Assert.Equal(
                new StoredStatement(SumUpTo(number), (StoredBillStage)(number % 3)),
                await accounts.ExecuteAsync(new StoredDeposit(number), requestId: $"request {number}"));
        }
        Assert.Equal(
            new StoredAccount(new("Bern"), SumUpTo(Count)),
            await accounts.ReadAsync(static state => state.ByCity.Find("Bern").Values.Single()));
    }

    /// <summary>New answers displace those of the release, whose ids must still be known.</summary>
    public static async Task AssertIdsOutlastAnswersAsync(Replicated<StoredAccounts> accounts)
    {
        for (var number = 0; number * LongAnswer.Length <= RowStore.AnswersBytesMax; number++)
        {
            await accounts.ExecuteAsync(new LongAnswer(), requestId: $"long {number}");
        }
        await Assert.ThrowsAsync<RequestAlreadyDoneException>(
            () => accounts.ExecuteAsync(new StoredDeposit(1), requestId: "request 1"));
        await Assert.ThrowsAsync<RequestIdReusedException>(
            () => accounts.ExecuteAsync(new StoredDeposit(1), requestId: "request 2"));
    }

    private static int SumUpTo(int number) => number * (number + 1) / 2;
}

internal sealed record StoredBranch(string City) : OpenRecord;

internal sealed record StoredAccount(StoredBranch Branch, int Balance) : OpenRecord;

internal sealed record StoredStatement(int Balance, StoredBillStage Stage) : OpenRecord;

internal sealed record StoredDeposit(int Amount) : ICommand<StoredAccounts, StoredStatement>
{
    public StoredStatement Apply(StoredAccounts state)
    {
        var balance = Amount + (state.Accounts.TryGetValue("ann", out var account) ? account.Balance : 0);
        state.Accounts["ann"] = new(new("Bern"), balance);
        return new(balance, (StoredBillStage)(Amount % 3));
    }
}

internal sealed record LongAnswer : ICommand<StoredAccounts, string>
{
    public const int Length = 1_000_000;

    public string Apply(StoredAccounts state) => new('x', Length);
}

[JsonSerializable(typeof(LongAnswer))]
[JsonSerializable(typeof(StoredDeposit))]
[JsonSerializable(typeof(StoredStatement))]
[JsonSerializable(typeof(StoredAccount))]
internal sealed partial class StoredAccountsJson : JsonSerializerContext;
