namespace Synod.Storage.Journals;

/// <summary>The fields of a record besides its payload.</summary>
/// <param name="Number">The number of the record.</param>
/// <param name="Group">The group of the node.</param>
/// <param name="Stream">The stream of the group.</param>
/// <param name="Configuration">The number of the configuration when the record was written.</param>
/// <param name="Key">The key of the record, or 0.</param>
internal readonly record struct JournalRecord(ulong Number, uint Group, byte Stream, ulong Configuration, ulong Key);

/// <summary>
/// The host of the journal during recovery. If recovery refuses the journal, the host must discard everything it has
/// visited, because later promises may be missing.
/// </summary>
/// <remarks>
/// The <em>carry</em> is a summary of the host's state, such as its highest promise. Each new segment starts with the
/// latest carry, so that older segments can be deleted.
/// </remarks>
internal interface IRecordVisitor
{
    /// <summary>
    /// Visits the carry of the newest segment. It is called once, before all records, unless the journal is new.
    /// </summary>
    /// <param name="carry">The carry as the host provided it; must be copied if kept.</param>
    void VisitCarry(ReadOnlySpan<byte> carry);

    /// <summary>
    /// Visits every kept record in order. Some records are older than the carry, so the host must never go back to a
    /// lower promise.
    /// </summary>
    /// <param name="record">The fields of the record.</param>
    /// <param name="payload">The payload; must be copied if kept.</param>
    void Visit(in JournalRecord record, ReadOnlySpan<byte> payload);

    /// <summary>
    /// Returns the carry for the next segment. It is called after all records were visited. Later changes are passed
    /// with <see cref="JournalBatch.SetCarry"/>.
    /// </summary>
    ReadOnlyMemory<byte> BuildCarry();
}
