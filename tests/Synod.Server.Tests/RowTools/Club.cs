using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Server.Tests.RowTools;

internal sealed record Home(string City) : OpenRecord;

internal sealed record NextHome(string City, int Floor = 1) : OpenRecord;

internal sealed record Person<THome>(THome Home, Stage Stage, DateTimeOffset? Since = null) : OpenRecord
{
    public bool HasPaid => Stage == Stage.Paid;
}

/// <summary>An application with the contract. Its versions differ in an inner object.</summary>
internal class Club<THome>() : ContractState(ClubJson.Default)
{
    public Table<Person<THome>> People => Table<Person<THome>>("people");

    public TableIndex<Person<THome>> ByCity => People.Index("Home.City", "Since");
}

/// <summary>It has lost a property without an upgrade.</summary>
internal sealed class CarelessClub : Club<Home>
{
    public Cell<int> Fee => Cell("fee", 0);
}

[JsonSerializable(typeof(Person<Home>)), JsonSerializable(typeof(Person<NextHome>))]
internal sealed partial class ClubJson : JsonSerializerContext;
