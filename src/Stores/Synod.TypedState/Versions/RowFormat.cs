using System.Text.Json.Nodes;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;
using Synod.TypedState.Versions;

namespace Synod.Contracts.Typed;

/// <summary>What a property of a state declares: a table, a cell, an index or the upgrades of answers.</summary>
internal interface IDeclaration
{
    RowFormat Format { get; }

    /// <summary>The kind and the properties of an index; null for the others.</summary>
    (IndexKind Kind, string[] Properties)? Index => null;
}

/// <summary>How this version of the application stores the rows of a table, a cell, or answers of one type.</summary>
/// <param name="Table">The table, <see cref="RowKey.Cells"/> or <see cref="RowKey.Answers"/>.</param>
/// <param name="Part">The name of the cell or the answers; null for a table.</param>
/// <param name="Type">The type of the values.</param>
/// <param name="Upgrades">Their number is the version of the format.</param>
internal sealed record RowFormat(string Table, string? Part, Type Type, Func<JsonNode, JsonNode>[] Upgrades)
{
    public const string NoWayBack = "This instance needs its upgrades, so a rollback is no longer possible. Deploy "
        + "that version again, or restore a backup from before it.";

    public string Name => Part is null ? Table : $"{Table}/{Part}";

    /// <summary>Null if the keys are plain texts. It throws for a type that is no id, which stops the start.</summary>
    public Func<TypedId>? Id { get; init; }

    public uint Version => (uint)Upgrades.Length;

    /// <summary>The version to write: the own one, without the last two-way upgrades that a member lacks.</summary>
    public uint WrittenVersionIn(Rows rows)
    {
        var version = Version;
        while (version > 0 && RowUpgrade.DowngradeOf(Upgrades[version - 1]) is not null
            && version > AgreedVersionIn(rows))
        {
            version--;
        }
        return version;
    }

    /// <summary>It only grows. So only a command that writes an older version must depend on it.</summary>
    public uint AgreedVersionIn(Rows rows) =>
        rows.Find(new(RowKey.Formats, Name)) is { } agreed ? (uint)ShapeJson.ReadNumber(agreed) : 0;

    /// <summary>The upgrades for a command. A removal that a member lacks only hides its value.</summary>
    public Func<JsonNode, JsonNode>[] UpgradesIn(Rows rows)
    {
        var written = WrittenVersionIn(rows);
        return written == Version ? Upgrades : [.. Upgrades.Select(Suspended)];

        Func<JsonNode, JsonNode> Suspended(Func<JsonNode, JsonNode> upgrade, int version) =>
            version >= written && upgrade.Target is PropertyRemoval removal ? removal.Hide : upgrade;
    }
}

/// <summary>Declares the upgrades of the answers that are kept for request ids.</summary>
public sealed class AnswerUpgrades : IDeclaration
{
    private readonly RowFormat _format;

    internal AnswerUpgrades(RowFormat format) => _format = format;

    RowFormat IDeclaration.Format => _format;
}
