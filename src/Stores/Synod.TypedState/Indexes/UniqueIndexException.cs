namespace Synod.Contracts.Typed;

/// <summary>A command would give two rows the same values in a unique index. Nothing was changed.</summary>
public sealed class UniqueIndexException : InvalidOperationException
{
    internal UniqueIndexException(string table, string key, string holder, string properties)
        : base($"{table}[{key}] cannot have the same {properties} as {table}[{holder}].") =>
        (Table, Key, Holder) = (table, key, holder);

    /// <summary>The name of the table.</summary>
    public string Table { get; }

    /// <summary>The key of the refused row.</summary>
    public string Key { get; }

    /// <summary>The key of the row that has the values.</summary>
    public string Holder { get; }
}
