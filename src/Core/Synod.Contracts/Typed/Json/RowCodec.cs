namespace Synod.Contracts.Typed;

/// <summary>A stored value, as the present type reads it.</summary>
/// <param name="Value">The value.</param>
/// <param name="Enums">Its enums. The caller checks that these still have their names.</param>
/// <param name="Unknown">What the type lacks; null if it has read everything.</param>
internal readonly record struct ReadValue(object? Value, List<StoredEnum> Enums, List<UnknownMembers>? Unknown = null);

/// <summary>Turns rows into values, for one command or read.</summary>
internal abstract class RowCodec
{
    /// <summary>Several threads can use it together.</summary>
    public static RowCodec ForReading(Rows rows, StateJson json) =>
        json.HasContract ? new ContractCodec(rows, json) : new InferredCodec(rows, json, null);

    /// <exception cref="StateFormatException">The row cannot be read without loss.</exception>
    public abstract ReadValue Read(RowKey key, Row row, RowFormat format);

    /// <inheritdoc cref="Read"/>
    public virtual object? ValueOf(RowKey key, Row row, RowFormat format) => Read(key, row, format).Value;

    protected static Row Known(RowKey key, Row row, RowFormat format) =>
        row.Upgrades <= format.Version ? row : throw new StateFormatException(
            $"A newer version of the application has written {key}. {RowFormat.NoWayBack}");
}
