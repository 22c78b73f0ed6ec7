using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Simulator.RequestIds;

/// <summary>Counts how often each payment is charged.</summary>
internal sealed class Wallet() : ContractState(WalletJson.Default)
{
    public Table<int> Charges => Table<int>("charges");

    public Cell<bool> IsEmpty => Cell("empty", false);
}

/// <summary>Its answer is the number of its charges, which must be 1.</summary>
internal sealed record Pay(string Id, decimal Amount) : ICommand<Wallet, int>
{
    public int Apply(Wallet state) => state.IsEmpty.Value
        ? throw new ArithmeticException("no funds")
        : state.Charges[Id] = state.Charges.GetValueOrDefault(Id) + 1;
}

internal sealed record SetFunds(bool IsEmpty) : ICommand<Wallet, bool>
{
    public bool Apply(Wallet state) => state.IsEmpty.Value = IsEmpty;
}

[JsonSerializable(typeof(Pay)), JsonSerializable(typeof(SetFunds))]
internal sealed partial class WalletJson : JsonSerializerContext;
