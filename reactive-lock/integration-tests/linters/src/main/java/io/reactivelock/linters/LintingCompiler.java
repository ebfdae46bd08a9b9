package io.reactivelock.linters;

import com.google.errorprone.ErrorProneJavaCompiler;
import com.google.errorprone.scanner.BuiltInCheckerSuppliers;
import com.google.errorprone.scanner.ScannerSupplier;
import com.uber.nullaway.NullAway;
import java.util.Set;
import javax.inject.Named;
import javax.inject.Singleton;
import javax.tools.JavaCompiler;
import org.codehaus.plexus.compiler.javac.InProcessCompiler;
import org.codehaus.plexus.compiler.javac.JavacCompiler;
import org.codehaus.plexus.compiler.javac.JavaxToolsCompiler;

/**
 * Runs javac with Error Prone and NullAway, and loads both once for the whole build. As plugins of javac, they would be
 * loaded and warmed up again for each module, which takes longer than the checks. Plexus has such a compiler for Error
 * Prone alone, but it cannot load NullAway.
 */
@Named("javac-with-linters")
@Singleton
public final class LintingCompiler extends JavacCompiler {

    /**
     * The checks for libraries that the project does not use: Android, AutoValue, Flogger, Guava, Joda, Mockito, Truth,
     * and Error Prone's own API and annotations. Each would still cost time at every call in the sources.
     */
    private static final Set<String> NEEDLESS = Set.of("""
            ASTHelpersSuggestions AndroidInjectionBeforeSuper AsyncCallableReturnsNull AsyncFunctionReturnsNull
            AutoValueBoxedValues AutoValueBuilderDefaultsInConstructor AutoValueConstructorOrderChecker
            AutoValueFinalMethods AutoValueImmutableFields AutoValueSubclassLeaked BundleDeserializationCast
            CacheLoaderNull ChainedAssertionLosesContext CheckNotNullMultipleTimes CompileTimeConstant
            DirectInvocationOnMock DoNotMock DoNotMockAutoValue ExpensiveLenientFormatString
            FloatingPointAssertionWithinEpsilon FloggerArgumentToString FloggerFormatString FloggerLogString
            FloggerLogVarargs FloggerPerWithoutRateLimit FloggerSplitLogStatement FloggerStringConcatenation ForOverride
            FormatStringAnnotation FragmentInjection FragmentNotInstantiable FutureTransformAsync
            FuturesGetCheckedIllegalExceptionType FuzzyEqualsShouldNotBeUsedInEqualsMethod Immutable
            IncompatibleArgumentType InlineMeInliner IsLoggableTagLength JodaConstructors JodaDateTimeConstants
            JodaDurationWithMillis JodaInstantWithMillis JodaNewPeriod JodaPlusMinusLong JodaTimeConverterManager
            JodaToSelf JodaWithDurationAddedLong LenientFormatStringValidation MemoizeConstantVisitorStateLookups
            MisformattedTestData MislabeledAndroidString MissingTestCall MockIllegalThrows MockNotUsedInProduction
            MockitoUsage MultimapKeys MustBeClosedChecker ParcelableCreator PreconditionsCheckNotNullRepeated
            PreconditionsInvalidPlaceholder PreferInstanceofOverGetKind PrivateSecurityContractProtoAccess
            ProtoTruthMixedDescriptors RectIntersectReturnValueIgnored RestrictedApi RobolectricShadowDirectlyOn
            ShouldHaveEvenArgs StaticMockMember ThrowIfUncheckedKnownChecked ThrowIfUncheckedKnownUnchecked TreeToString
            TruthAssertExpected TruthConstantAsserts TruthGetOrDefault TruthIncompatibleType TypeEquals UnnecessaryCopy
            UnnecessaryMethodInvocationMatcher WakelockReleasedDangerously
            """.split("\\s+"));

    /**
     * The checks that contradict the project's style. It gives SQL texts a name, and a store's test overrides a test of
     * its contract to add a condition. {@link ValueReferenceEquality} replaces the third.
     */
    private static final Set<String> UNWANTED = Set.of("InlineFormatString", "JUnitMethodInvoked", "ReferenceEquality");

    @Override
    protected InProcessCompiler inProcessCompiler() {
        return new JavaxToolsCompiler() {
            @Override
            protected JavaCompiler newJavaCompiler() {
                return new ErrorProneJavaCompiler(checks());
            }
        };
    }

    private static ScannerSupplier checks() {
        return ScannerSupplier.fromBugCheckerInfos(BuiltInCheckerSuppliers.defaultChecks().getEnabledChecks().stream()
                        .filter(check -> !NEEDLESS.contains(check.canonicalName()))
                        .filter(check -> !UNWANTED.contains(check.canonicalName()))
                        .toList())
                .plus(ScannerSupplier.fromBugCheckerClasses(NullAway.class, ValueReferenceEquality.class));
    }
}
