namespace Synod.Contracts.Typed;

/// <summary>Writes and reads the answers of one type that are kept for request ids.</summary>
/// <remarks>The caller compares the names of the enums by a checksum, unless they are null.</remarks>
internal interface IAnswers
{
    const string Remedy =
        " The command was carried out, by another version of the application. Declare UpgradeAnswers for the type.";

    /// <summary>The answer as all members can read it. The note gets the versions of its formats.</summary>
    (byte[] Json, List<StoredEnum>? Enums) Write(object? answer, AnswerNote note);

    /// <exception cref="StateFormatException">The type has changed, and has no upgrade.</exception>
    (object? Answer, List<StoredEnum>? Enums) Read(byte[] stored, AnswerNote? note, string what);
}
