using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Turns rows into values and back, for one command or read. It checks and stores what other versions of the
/// application must know: the names of enums, and the shapes.
/// </summary>
/// <param name="rows">The state at the beginning.</param>
/// <param name="json">Has the types.</param>
/// <param name="depend">For a command: reads a row so that the command depends on it. Null for a read.</param>
internal sealed class InferredCodec(Rows rows, StateJson json, Func<RowKey, Row?>? depend) : RowCodec
{
    private const string Remedy =
        " Either a newer version of the application has written it, or the changed type needs an upgrade.";

    private List<(RowKey Key, Row? Row)>? _shapes;
    private EnumNames? _enums;

    /// <summary>The rows with names and shapes that the command must write.</summary>
    public IEnumerable<(RowKey Key, Row? Row)> Changes => (_enums?.Changes ?? []).Concat(_shapes ?? []);

    private EnumNames Enums => _enums ??= new(depend ?? rows.Find);

    public override ReadValue Read(RowKey key, Row row, RowFormat format)
    {
        var read = json.Inferred.Read(
            Known(key, row, format), format.Type, UpgradesOf(format), key, Remedy, WritersOf(row, format));
        foreach (var each in read.Enums)
        {
            Enums.Check(key, each);
            if (depend is not null && each.Upgrades == format.Version)
            {
                Enums.Add(key, each);
            }
        }
        return read;
    }

    /// <inheritdoc cref="InferredJson.UnknownIn"/>
    public List<UnknownMembers> UnknownIn(RowKey key, Row row, RowFormat format) =>
        json.Inferred.UnknownIn(Known(key, row, format), format.Type, UpgradesOf(format), WritersOf(row, format));

    /// <param name="key">The key.</param>
    /// <param name="format">The own format.</param>
    /// <param name="own">The JSON of the value.</param>
    /// <param name="whole">The same with its unknown properties.</param>
    /// <exception cref="StateFormatException">The value does not survive a downgrade.</exception>
    public Row Write(RowKey key, RowFormat format, byte[] own, byte[] whole)
    {
        json.Stored.EnumsOf(own, format.Type, format.Version).ForEach(value => Enums.Add(key, value));
        var shape = TableShape.KeyOf(format, json);
        if (rows.Find(shape) is null)
        {
            TableHistory.Of(rows, format, json).OutdatedResults.Refuse(rows);
            Store(shape, TableShape.Of(format, json));
        }
        var version = format.WrittenVersionIn(rows);
        if (version == format.Version)
        {
            return new(whole, version);
        }
        // A late row of the old format would be a misfit that searches and unique indexes no longer expect.
        depend?.Invoke(new(RowKey.Formats, format.Name));
        var older = Downgrade(format, json.Stored.Parse(whole)!, version);
        KeepVaryingDefaults(key, format, json.Stored.Parse(whole)!, older, version);
        var row = new Row(RowText.BytesOf(older), version);
        var again = Read(key, row, format);
        again.Enums.ForEach(value => Enums.Add(key, value)); // The older version must see a new member of an enum.
        return json.Inferred.IsSame(again.Value, own, format.Type) ? row : throw RowFormat.NeedsNewVersion(key);
    }

    /// <summary>Records that a format has <see cref="ShadowedValues"/>, by a shape without roles.</summary>
    public void StoreOutline(RowFormat format)
    {
        var shape = TableShape.Of(format, json);
        Store(
            TableShape.KeyOf(format, json.Shapes.OutlineChecksumOf(format.Type)),
            shape with { Values = TypeShapes.OutlineOf(shape.Values) });
    }

    public RowWriters WritersOf(Row row, RowFormat format)
    {
        var history = TableHistory.Of(rows, format, json);
        history.OutdatedResults.Refuse(rows);
        return new(history, row, rows, format);
    }

    /// <summary>A calculation can have the name of a removed property. Its result must not replace that data.</summary>
    private static JsonNode Downgrade(RowFormat format, JsonNode value, uint version)
    {
        foreach (var upgrade in format.Upgrades.Skip((int)version).Reverse())
        {
            if (upgrade.Target is PropertyRemoval)
            {
                value = upgrade(value);
            }
            value = RowUpgrade.DowngradeOf(upgrade)!(value);
        }
        return value;
    }

    /// <summary>
    /// A dropped value that equals today's default seems to survive the downgrade, but changes tomorrow. So it stays in
    /// the older row, as a property that the older version does not know.
    /// </summary>
    private void KeepVaryingDefaults(RowKey key, RowFormat format, JsonNode own, JsonNode older, uint version)
    {
        var dropped = Dropped();
        foreach (var each in dropped)
        {
            each.OwnerIn(older)?.TryAdd(each.Name, each.OwnerIn(own)![each.Name]?.DeepClone());
        }
        if (dropped.Count > 0 && Dropped() is [var lost, ..])
        {
            throw new StateFormatException(
                $"{key} would lose {lost.Name} in the format that the other instances have, and the default of that "
                + "property can change. Let the upgrade set it, or wait until all members run this version.");
        }

        List<AbsentDefault> Dropped() => AbsentDefault.AllIn(new(RowText.BytesOf(older), version), format, json)
            .FindAll(each => each.OwnerIn(own)?.ContainsKey(each.Name) == true);
    }

    /// <summary>The command depends on the absence. A second write would date the shape after its first rows.</summary>
    private void Store(RowKey key, TableShape shape)
    {
        if ((depend ?? rows.Find)(key) is null && !(_shapes ??= []).Exists(each => each.Key == key))
        {
            _shapes.Add((key, ShapeJson.RowOf(shape)));
        }
    }

    /// <summary>Only a command needs the removed values that older instances still use.</summary>
    private Func<JsonNode, JsonNode>[] UpgradesOf(RowFormat format) =>
        depend is null ? format.Upgrades : format.UpgradesIn(rows);
}
