<configuration>
  <resources>
    <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
    <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
    <group id="g">
      <primitive id="g1" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="g2" class="ocf" provider="pacemaker" type="Dummy"/>
    </group>
    <clone id="cl"><primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/></clone>
    <primitive id="f" class="stonith" type="fence_toy"/>
  </resources>
  <constraints>
    <rsc_location id="home" rsc-pattern="^[abgf]$" node="litsha21" score="100"/>
    <rsc_order id="a-b" first="a" then="b"/>
  </constraints>
</configuration>
