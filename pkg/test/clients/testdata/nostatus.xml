<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="13" admin_epoch="0" have-quorum="1">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
    <resources>
      <primitive id="p" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="a" name="monitor" interval="10s"/><op id="b" name="monitor" interval="10s"/></operations></primitive>
      <primitive id="f" class="stonith" type="fence_x"/>
    </resources>
    <constraints/>
  </configuration>
</cib>
