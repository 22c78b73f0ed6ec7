using System.Reflection;
using System.Runtime.InteropServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Synod.Mutants;

/// <summary>Reads a project that is already built, with the sources that its build has generated.</summary>
internal static class ProjectSources
{
    private static readonly CSharpParseOptions Language = new(LanguageVersion.Preview);

    private static readonly string ReferencePack = Directory
        .GetDirectories(
            RuntimeEnvironment.GetRuntimeDirectory() + "../../../packs/Microsoft.NETCore.App.Ref",
            $"{Environment.Version.Major}.*")
        .Max()!;

    private static readonly List<MetadataReference> Framework =
    [
        .. Directory.GetFiles(ReferencePack + "/ref/net11.0", "*.dll").Append(typeof(MutantSwitch).Assembly.Location)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    public static SyntaxTree Parse(string text, string path) => CSharpSyntaxTree.ParseText(text, Language, path);

    public static Compilation Read(string name)
    {
        var folder = Directory.GetDirectories("src").Select(group => $"{group}/{name}").Single(Directory.Exists);
        var sources = Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.StartsWith(folder + "/obj/", StringComparison.Ordinal))
            .Concat(Directory.GetFiles(folder + "/obj/Release/net11.0", "*.cs"))
            .Order(StringComparer.Ordinal);
        var references = Directory.GetFiles(folder + "/bin/Release/net11.0", "*.dll")
            .Where(path => Path.GetFileNameWithoutExtension(path) != name)
            .Select(path => MetadataReference.CreateFromFile(path));
        var compilation = CSharpCompilation.Create(
            name,
            sources.Select(path => Parse(File.ReadAllText(path), path)),
            Framework.Concat(references),
            new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary,
                optimizationLevel: OptimizationLevel.Release,
                allowUnsafe: true,
                nullableContextOptions: NullableContextOptions.Annotations));

        var imports = new AnalyzerFileReference(
            ReferencePack + "/analyzers/dotnet/cs/Microsoft.Interop.LibraryImportGenerator.dll", new Loader());
        CSharpGeneratorDriver.Create(imports.GetGenerators(LanguageNames.CSharp), parseOptions: Language)
            .RunGeneratorsAndUpdateCompilation(compilation, out var complete, out _);
        return complete;
    }

    private sealed class Loader : IAnalyzerAssemblyLoader
    {
        public void AddDependencyLocation(string fullPath)
        {
            // LoadFrom finds the dependencies in the folder of the assembly.
        }

        public Assembly LoadFromPath(string fullPath) => Assembly.LoadFrom(fullPath);
    }
}
